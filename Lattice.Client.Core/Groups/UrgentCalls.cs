namespace Lattice.Client.Core.Groups;

/// <summary>
/// Calls that must not depend on a free thread of the pool: renewals, and calls for which a thread blocks. They have queues of their own,
/// and continue on the thread that reads their reply. So they may only run code of the library, which never blocks.
/// </summary>
internal static class UrgentCalls
{
    private static readonly AsyncLocal<bool> Active = new();

    /// <summary>Whether the current call is urgent.</summary>
    public static bool IsActive => Active.Value;

    public static TTask Start<TTask>(Func<TTask> call)
        where TTask : Task
    {
        bool before = Active.Value;
        Active.Value = true;
        try
        {
            return call();
        }
        finally
        {
            Active.Value = before;
        }
    }
}
