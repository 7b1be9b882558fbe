namespace Lattice.Node.Hosting;

/// <summary>Calls to grains and other nodes that get no response.</summary>
public static class UnansweredCall
{
    /// <summary>
    /// Returns whether a call failed because it got no response: its node terminated, was shutting down or timed out. A call that
    /// expires before Orleans has placed the grain fails with <see cref="OperationCanceledException"/>, although no caller
    /// cancelled it.
    /// </summary>
    public static bool Is(Exception e) => e is TimeoutException or OperationCanceledException || IsOfOrleans(e.GetType());

    // By name, because this project does not reference Orleans.
    private static bool IsOfOrleans(Type? type) =>
        type is not null && (type.FullName == "Orleans.Runtime.OrleansException" || IsOfOrleans(type.BaseType));
}
