using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Client.Core.Gateways;

namespace Lattice.Node.Backup;

/// <summary>A backup that is open on one node. It stays open while other nodes are read and the file is checked.</summary>
internal sealed class BackupSource(LatticeAdminClient client, ClientRuntime runtime, int node, string who) : IAsyncDisposable
{
    // The node drops a backup whose reader is silent for a minute.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private readonly Guid _id = runtime.NewGuid();
    private readonly CancellationTokenSource _closed = new();
    private Task _keepAlive = Task.CompletedTask;
    private long _lastPart;

    public int Node => node;

    public BackupTicket Ticket { get; private set; } = new();

    /// <summary>Whether the file is complete and checked. The node records it.</summary>
    public bool IsStored { get; set; }

    /// <summary>Takes the snapshot on the node.</summary>
    /// <param name="groups">Its groups; null: all that the node stores.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task OpenAsync(uint[]? groups, CancellationToken cancellation)
    {
        Ticket = groups is null
            ? await client.OpenBackupAsync(Node, _id, who, cancellation)
            : await client.OpenGroupBackupAsync(Node, _id, who, groups, cancellation);
        if (Ticket.Refusal is { } refusal)
        {
            throw new LatticeUnavailableException($"No backup was made: {refusal}");
        }

        _keepAlive = KeepAliveAsync();
    }

    /// <summary>Reads the node's snapshot file.</summary>
    public async IAsyncEnumerable<byte[]> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        long bytes = 0;
        Task<BackupPart>? next = client.ReadBackupAsync(Node, _id, 0, cancellation);
        for (long number = 0; next is not null; number++)
        {
            BackupPart part = await next;
            if (part.Failure is { } failure)
            {
                throw new LatticeUnavailableException(
                    $"The backup of node {Node} failed after {bytes >> 20} MiB: {failure} " + "An earlier backup in that file is unchanged."
                );
            }

            Volatile.Write(ref _lastPart, number);

            // The next part is read while this one is written.
            next = part.IsLast ? null : client.ReadBackupAsync(Node, _id, number + 1, cancellation);
            foreach (byte[] piece in part.Pieces)
            {
                bytes += piece.Length;
                yield return piece;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await _keepAlive;
        _closed.Dispose();
        try
        {
            await client.CloseBackupAsync(Node, _id, IsStored, CancellationToken.None);
        }
        catch (LatticeException)
        {
            // The node drops a backup without a reader by itself, and its outcome is known here.
        }
    }

    /// <summary>Requests the latest part again at intervals. Such a request never skips a part, even if it is late.</summary>
    private async Task KeepAliveAsync()
    {
        while (!_closed.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(KeepAliveInterval, runtime.Time, _closed.Token);
                _ = await client.ReadBackupAsync(Node, _id, Volatile.Read(ref _lastPart), _closed.Token);
            }
            catch (Exception e) when (e is LatticeException or OperationCanceledException)
            {
                // The next read reports a lost node. After the last read, the file has all its data.
            }
        }
    }
}
