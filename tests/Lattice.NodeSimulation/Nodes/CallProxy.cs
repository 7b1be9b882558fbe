using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>Sends the calls of an interface over the simulated network, with the timeouts that it declares.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class CallProxy : DispatchProxy
{
    private static readonly Dictionary<MethodInfo, (Sender Send, TimeSpan Timeout)> Methods = [];

    private delegate object Sender(CallProxy proxy, Func<SimulatedNode, object?> call, TimeSpan timeout);

    public (Silos Silos, SimulatedNode From, SimulatedNode To, Func<SimulatedNode, object> Handler) Route { get; set; }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (!Methods.TryGetValue(targetMethod!, out (Sender Send, TimeSpan Timeout) known))
        {
            Sender send = targetMethod!.ReturnType.GenericTypeArguments is [var result]
                ? new Sender(Send<int>).Method.GetGenericMethodDefinition().MakeGenericMethod(result).CreateDelegate<Sender>()
                : Send;
            Methods[targetMethod] = known = (send, targetMethod.GetCustomAttribute<ResponseTimeoutAttribute>()!.Timeout!.Value);
        }

        return known.Send(
            this,
            node => targetMethod!.Invoke(Route.Handler(node), BindingFlags.DoNotWrapExceptions, null, args, null),
            known.Timeout
        );
    }

    [SuppressMessage("Performance", "CA1859", Justification = "The proxy returns objects.")]
    private static object Send<T>(CallProxy proxy, Func<SimulatedNode, object?> call, TimeSpan timeout) =>
        new ValueTask<T>(proxy.CallAsync(async node => await (ValueTask<T>)call(node)!, timeout));

    [SuppressMessage("Performance", "CA1859", Justification = "The proxy returns objects.")]
    private static object Send(CallProxy proxy, Func<SimulatedNode, object?> call, TimeSpan timeout) =>
        new ValueTask(
            proxy.CallAsync(
                async node =>
                {
                    await (ValueTask)call(node)!;
                    return true;
                },
                timeout
            )
        );

    private Task<T> CallAsync<T>(Func<SimulatedNode, Task<T>> handle, TimeSpan timeout)
    {
        ulong history = Route.From.Host.HistoryId;
        var refusal = new SiloUnavailableException("The silo is gone, or has another history.");
        return Route.Silos.CallAsync(Route.From, Route.To, FilterAsync, timeout, refusal);

        // As HistoryCallFilter does on a silo.
        Task<T> FilterAsync(SimulatedNode node) => node.Host.HasOtherHistoryThan(history) ? Task.FromException<T>(refusal) : handle(node);
    }
}
