using System.Collections.Concurrent;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Cli.Applications;

/// <summary>
/// Writes the records of a restore or an import, and keeps the indexes and stream queues of Orleans applications right. Its writes cannot
/// be cancelled, so the caller knows which have been applied.
/// </summary>
internal sealed class ApplicationWriter(ILatticeClient client, TextWriter notices)
{
    private const int Concurrency = 256;

    private readonly ConcurrentDictionary<IndexedRecords, IndexSuspension> _suspensions = new();
    private readonly QueuePositions _positions = new(client);
    private readonly ConcurrentDictionary<string, Task> _reopenedMoves = new(StringComparer.Ordinal);

    public async Task PutAsync(byte[] key, byte[] value, TimeSpan? timeToLive)
    {
        RecordRole role = ApplicationRecords.RoleOf(key, value);
        if (role == RecordRole.QueuePosition)
        {
            _positions.Add(key, value);
            return;
        }

        if (role == RecordRole.Classes)
        {
            await RestoredClasses.AddAsync(client, key, value);
            return;
        }

        await SuspendIndexesAsync(key, role);
        await client.ExecuteAsync(new Command([], [Operation.Put(key, value, timeToLive)]) { KeepsIndexes = true });
    }

    /// <summary>Returns whether the record was written. Not for the positions of queues, which are merged with the present ones.</summary>
    public async Task<bool> CompareAndSetAsync(byte[] key, Expected expected, byte[] value, TimeSpan? timeToLive)
    {
        await SuspendIndexesAsync(key, ApplicationRecords.RoleOf(key, value));
        var put = new Command([expected.Of(key)], [Operation.Put(key, value, timeToLive)]) { KeepsIndexes = true };
        return (await client.ExecuteAsync(put)).Status == CommandStatus.Done;
    }

    public async Task DeleteAsync(byte[] key)
    {
        RecordRole role = ApplicationRecords.RoleOf(key, value: []);
        await SuspendIndexesAsync(key, role);
        if (role == RecordRole.Indexed && IndexedRecords.Of(key).Kind is not null)
        {
            await _reopenedMoves.GetOrAdd(Encoding.UTF8.GetString(key).Split('/')[0], ReopenMovesAsync);
        }

        await client.DeleteUncheckedAsync(key, CancellationToken.None);
    }

    /// <summary>Call it when all writes have ended.</summary>
    public async Task FinishAsync()
    {
        await _positions.WriteAsync();
        foreach (KeyValuePair<IndexedRecords, IndexSuspension>[] page in _suspensions.Chunk(Concurrency))
        {
            string?[] results = await Task.WhenAll(page.Select(next => EndAsync(next.Key.Service, next.Value)));
            foreach (string notice in results.OfType<string>().Distinct())
            {
                await notices.WriteLineAsync($"lattice: {notice}");
            }
        }
    }

    private static async Task<string?> EndAsync(string service, IndexSuspension suspension)
    {
        int indexes = await suspension.EndAsync();
        string name = ByteText.Escape(Encoding.UTF8.GetBytes(service));
        if (suspension.IsDenied)
        {
            return $"The token may not write all of '{name}/'. If that is an Orleans application with indexes, check each index.";
        }

        return indexes > 0
            ? $"The affected indexes of '{name}' answer no lookups until its silos have checked them. They do that by themselves."
            : null;
    }

    /// <summary>During a move from another storage, a deleted state is again only there. So the move is unfinished again.</summary>
    private async Task ReopenMovesAsync(string service)
    {
        var marks = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{service}/{Folders.Moved}/storages/"));
        try
        {
            await foreach (ScannedRecord mark in client.ScanAsync(marks.From, marks.To).Where(found => found.Record.Text == "1"))
            {
                await client.DeleteAsync(mark.Key);
            }
        }
        catch (LatticeAccessException)
        {
            await notices.WriteLineAsync("lattice: The token may not write all of the service. If it has MoveFrom, copy its states again.");
        }
    }

    private Task SuspendIndexesAsync(byte[] key, RecordRole role)
    {
        if (role != RecordRole.Indexed)
        {
            return Task.CompletedTask;
        }

        return _suspensions
            .GetOrAdd(
                IndexedRecords.Of(key),
                static (written, lattice) => new IndexSuspension(lattice, written, TimeProvider.System),
                client
            )
            .RenewIfDueAsync();
    }
}
