using System.Diagnostics;
using Lattice.Client;
using Lattice.Orleans.Indexes;

namespace Lattice.Cli.Applications;

/// <summary>
/// Keeps the indexes of an application incomplete while its states are written. Afterwards they have no progress, so the silos check all
/// states. The suspension expires, which has the same effect if the command is killed.
/// </summary>
internal sealed class IndexSuspension(ILatticeClient client, string service)
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);
    private static readonly byte[] Suspended = IndexProgress
        .Suspended("A restore or an import is writing states. The index is checked after its end.")
        .Encode();

    private readonly Lock _gate = new();
    private Task? _renewal;
    private long _renewed;

    /// <summary>Whether the token has no access to the indexes.</summary>
    public bool IsDenied { get; private set; }

    /// <summary>Call it before each write.</summary>
    public Task RenewIfDueAsync()
    {
        lock (_gate)
        {
            if (_renewal is null || (_renewal.IsCompleted && Stopwatch.GetElapsedTime(_renewed) > Duration / 6))
            {
                _renewed = Stopwatch.GetTimestamp();
                _renewal = ForEachAsync(index => client.PutAsync(index.Progress, Suspended, Duration));
            }

            return _renewal;
        }
    }

    /// <summary>Returns the number of the indexes.</summary>
    public Task<int> EndAsync() => ForEachAsync(index => client.DeleteAsync(index.Progress));

    private async Task<int> ForEachAsync(Func<IndexKeys, Task> write)
    {
        int indexes = 0;
        try
        {
            await foreach (IndexKeys index in IndexKeys.FindAsync(client, service, storage: null, CancellationToken.None))
            {
                // Another program's record with such a key must stay.
                if (
                    await client.GetAsync(index.Progress) is not { } present
                    || ApplicationRecords.RoleOf(index.Progress, present.Value.Span) == RecordRole.Live
                )
                {
                    await write(index);
                    indexes++;
                }
            }
        }
        catch (LatticeAccessException)
        {
            IsDenied = true;
        }

        return indexes;
    }
}
