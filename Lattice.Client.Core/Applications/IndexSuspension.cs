using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The records that a key belongs to: the states of one name and grain type, or the entries of one index.</summary>
/// <param name="Service">Service id of the application.</param>
/// <param name="Kind">The states, as <see cref="IndexProgress.Kinds"/> names them.</param>
/// <param name="Index">The prefix of the index.</param>
internal sealed record IndexedRecords(string Service, string? Kind, string? Index)
{
    public static IndexedRecords Of(byte[] key)
    {
        string[] names = Encoding.UTF8.GetString(key).Split('/');
        string service = Uri.UnescapeDataString(names[0]);
        return names switch
        {
            // The hash of a long id hides the kind.
            [_, Folders.States, _] => new(service, Kind: "", Index: null),
            [_, Folders.States, var name, var type, ..] => new(service, $"{Uri.UnescapeDataString(name)}/{type}/", Index: null),
            _ => new(service, Kind: null, $"{string.Join('/', names[..5])}/"),
        };
    }

    /// <summary>An index without kinds may be about to read any states.</summary>
    public bool Affect(IndexKeys index, IndexProgress progress) =>
        Kind is null ? Index == index.ToString() : progress.Kinds is [] || Array.Exists(progress.Kinds, AreOf);

    /// <summary>Whether these are states of a kind, as indexes name it.</summary>
    public bool AreOf(string kind) => Kind is not null && $"{kind}/".StartsWith(Kind, StringComparison.Ordinal);
}

/// <summary>
/// Keeps indexes incomplete while their states or entries are written. Afterwards they have no progress, so the silos check all
/// states. The suspension expires, which has the same effect if the command is killed.
/// </summary>
internal sealed class IndexSuspension(ILatticeClient client, IndexedRecords written, TimeProvider time)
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
            if (_renewal is null || (_renewal.IsCompleted && time.GetElapsedTime(_renewed) > Duration / 6))
            {
                _renewed = time.GetTimestamp();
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
            await foreach (IndexKeys index in IndexKeys.FindAsync(client, written.Service, storage: null, CancellationToken.None))
            {
                // Another program's record with such a key must stay.
                LatticeRecord? present = await client.GetAsync(index.Progress);
                bool isIndex = present is null || ApplicationRecords.RoleOf(index.Progress, present.Value.Span) == RecordRole.Live;
                if (isIndex && written.Affect(index, IndexProgress.Decode(present)))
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
