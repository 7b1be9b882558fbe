using Lattice.Client.Core.Groups;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client;

// The reads with which 'lattice scan' finds out whether its records are of one moment.
public sealed partial class LatticeClient
{
    internal TimeSpan RequestTimeout => _options.RequestTimeout;

    internal async Task<Topology> GetTopologyAsync(CancellationToken cancellation) =>
        await _map.GetAsync(cancellation).ConfigureAwait(false);

    /// <summary>Fetches the topology again in the background.</summary>
    internal void RefreshTopology() => _map.Refresh();

    /// <summary>Reads the records of a range if they are one page of one group. Otherwise returns null.</summary>
    internal Task<IReadOnlyList<ScannedRecord>?> TryReadOnePageAsync(KeyRange range, CancellationToken cancellation) =>
        _map.ReadAsync(
            async known =>
            {
                if (known.GroupsOf(range) is not [var group])
                {
                    return null;
                }

                ScanResult page = await Reader(group, ReadConsistency.Linearizable)
                    .ScanAsync(new ScanPage(range.From, range.To, Limit: 0, KeysOnly: false), known.SlotsOf(group), cancellation)
                    .ConfigureAwait(false);
                return page.Next.IsEmpty ? page.Records : null;
            },
            cancellation
        );

    /// <summary>Returns the last applied entry of each group that may have keys of a range.</summary>
    internal Task<(uint Group, ulong Applied)[]> ReadAppliedIndexesAsync(KeyRange range, CancellationToken cancellation)
    {
        return _map.ReadAsync(known => Task.WhenAll(known.GroupsOf(range).Select(ReadIndexAsync)), cancellation);

        async Task<(uint, ulong)> ReadIndexAsync(uint group)
        {
            ReadOnlyMemory<byte> answer = await _router
                .Value.CallAsync(group, QueryBatch.EncodeGets([]), ReadConsistency.Linearizable, RequestTimeout, cancellation)
                .ConfigureAwait(false);

            // The caller's code must not run on the thread that reads answers.
            await Runtime.Yield();
            return (group, QueryBatch.AppliedIndexOf(answer));
        }
    }
}
