namespace Lattice.Client.Core.Coordination;

/// <summary>
/// The unique ends of the keys of contenders. A process reuses them: each new key leaves a tombstone, which every scan of the queue has to
/// skip until a compaction. Contenders with the same key differ in their revisions.
/// </summary>
internal static class ContenderIds
{
    private const int MaxKept = 1024;

    private static readonly Stack<string> Free = new();
    private static readonly Lock Gate = new();

    public static string Take()
    {
        lock (Gate)
        {
            return Free.TryPop(out string? id) ? id : $"{Guid.NewGuid():N}";
        }
    }

    /// <summary>Only for a key whose put and delete were both acknowledged. A late one would hit the next user of the id.</summary>
    public static void Return(string key)
    {
        lock (Gate)
        {
            if (Free.Count < MaxKept)
            {
                Free.Push(key[(key.LastIndexOf('/') + 1)..]);
            }
        }
    }
}
