using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Reports;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Hosting;

/// <summary>
/// What a node knows of its replicas' states, for comparisons with other nodes. Also of a replica that has fenced itself. Any
/// thread.
/// </summary>
public sealed class NodeEvidence
{
    private readonly NodeCore _core;
    private readonly Task<Exception> _fatal;

    internal NodeEvidence(NodeCore core, Task<Exception> fatal) => (_core, _fatal) = (core, fatal);

    /// <summary>An entry of a group's log; null: there is no such group, or its log does not hold the entry.</summary>
    internal Task<Entry?> ReadEntryAsync(uint group, ulong index) => _core.CallAsync<Entry?>(group, r => r.ReadEntry(index), absent: null);

    /// <summary>A view of a group's state as it is now; null: there is no such group.</summary>
    internal Task<GroupSnapshot?> OpenViewAsync(uint group) =>
        _core.CallAsync<GroupSnapshot?>(group, r => r.State.OpenSnapshot(), absent: null);

    /// <summary>A replica's digest after an entry, with what a comparison needs beside it; null: there is no such group.</summary>
    public Task<DigestSample?> SampleAsync(uint group, ulong index) =>
        _core.CallAsync<DigestSample?>(group, r => r.Sample(index), absent: null);

    /// <summary>What entries of a group did to records; null: there is no such group, or it does not remember.</summary>
    internal Task<EntryWrites?> FindWritesAsync(RecentWritesRequest request) =>
        _core.CallAsync<EntryWrites?>(request.Group, r => r.WritesOf(request), absent: null);

    /// <summary>Evidence about a divergence that was found on this node or on another one.</summary>
    /// <param name="request">What was found.</param>
    /// <param name="self">This node's version and machine.</param>
    internal async Task<PeerEvidence> CollectAsync(PeerEvidenceRequest request, ReportedNode self)
    {
        ArgumentNullException.ThrowIfNull(request);
        Divergence? found =
            _fatal.IsCompletedSuccessfully && await _fatal.ConfigureAwait(false) is StateDivergenceException own ? own.Divergence : null;
        if (request.Group is not { } group)
        {
            return new PeerEvidence(self, Digest: null, EntryHash: null, ReplicaEvidence.IsAffected(request, found, view: null));
        }

        (UInt128? digest, UInt128? entry) = await _core
            .CallAsync<(UInt128?, UInt128?)>(group, r => ReplicaEvidence.Of(r, request), absent: default)
            .ConfigureAwait(false);
        using GroupSnapshot? view = await OpenViewAsync(group).ConfigureAwait(false);
        return new PeerEvidence(self, digest, entry, ReplicaEvidence.IsAffected(request, found, view));
    }
}
