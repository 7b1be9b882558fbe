using Lattice.Client;
using Lattice.Client.Core.Watches;

namespace Lattice.Silo.Records;

/// <summary>A watch that the node runs for a caller, and whose memory therefore has to be counted.</summary>
internal sealed class CountedWatch(LatticeClient client, KeyRange range, WatchToken after)
{
    private readonly WatchBacklog _backlog = new();

    /// <summary>Size of the changes that are fetched, and not read yet.</summary>
    public long BacklogBytes => _backlog.Bytes;

    /// <summary>Returns the changes, and the reports of progress.</summary>
    public IAsyncEnumerable<Change> ReadAsync(CancellationToken cancellation) => client.WatchAsync(range, after, _backlog, cancellation);
}
