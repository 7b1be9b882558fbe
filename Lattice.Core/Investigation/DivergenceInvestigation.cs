using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Reports;
using Lattice.Core.State;
using Lattice.Core.Verification;
using Microsoft.Extensions.Logging;

namespace Lattice.Core.Investigation;

/// <summary>
/// Collects details of a divergence on this node from the other nodes: the records that differ from a healthy replica, and the
/// state of all replicas. Nodes that do not answer in time are skipped, because the result of the failed check is enough for a
/// report.
/// </summary>
public sealed partial class DivergenceInvestigation(
    ReplicaHost host,
    IEvidencePeers peers,
    TimeProvider time,
    ILogger<DivergenceInvestigation> logger
)
{
    // Leaderships have moved already, so these timeouts delay only the report.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ComparisonTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EvidenceTimeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    // Other nodes may not have applied the compared entry yet. If the leader halted, a new leader has to commit the entry first.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private const int MaxRounds = 4;

    // If a digest message was lost, an entry before the reported one may have written the record.
    private const ulong MaxEntriesSearched = 256;

    /// <summary>Returns the divergence with the details from the other nodes.</summary>
    public async Task<Divergence> InvestigateAsync(Divergence divergence)
    {
        await WaitForPeerAsync(divergence).ConfigureAwait(false);
        divergence = await TryAsync(divergence, CompareWritesAsync, SearchTimeout).ConfigureAwait(false);
        divergence = await TryAsync(divergence, FindRecordsAsync, ComparisonTimeout).ConfigureAwait(false);
        divergence = await TryAsync(divergence, IdentifyCommandAsync, SearchTimeout).ConfigureAwait(false);
        return await TryAsync(divergence, CollectEvidenceAsync, EvidenceTimeout).ConfigureAwait(false);
    }

    /// <summary>After a start, the replicas compare their digests before the silos can call each other.</summary>
    private async Task WaitForPeerAsync(Divergence divergence)
    {
        long began = time.GetTimestamp();
        while (divergence.Kind == DivergenceKind.PeerDigest && time.GetElapsedTime(began) < JoinTimeout)
        {
            await foreach (Task<bool> answer in Task.WhenEach(Healthy(divergence).Select(PingAsync)).ConfigureAwait(false))
            {
                if (await answer.ConfigureAwait(false))
                {
                    return;
                }
            }

            await Task.Delay(RetryInterval, time).ConfigureAwait(false);
        }

        Task<bool> PingAsync(int node) => peers.PingAsync(node, RequestTimeout);
    }

    private async Task<Divergence> TryAsync(Divergence divergence, Func<Divergence, Task<Divergence>> ask, TimeSpan longest)
    {
        try
        {
            return await ask(divergence).WaitAsync(longest, time).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The report must be written even if this step fails. The details known so far are enough.
            LogNotAnswered(e.Message);
            return divergence;
        }
    }

    /// <summary>
    /// Finds the first entry with different effects on this node and on a healthy one, its records and its command. Runs first,
    /// because the other nodes remember only their latest entries and keep writing.
    /// </summary>
    private async Task<Divergence> CompareWritesAsync(Divergence divergence)
    {
        if (divergence is not { Kind: DivergenceKind.PeerDigest, Group: { } group })
        {
            return divergence;
        }

        ulong agreed = StatusOf(group)?.AgreedIndex ?? 0;
        var request = new RecentWritesRequest(group, agreed < divergence.Entry.Index ? agreed : 0, divergence.Entry.Index);
        if (await host.Evidence.FindWritesAsync(request).ConfigureAwait(false) is not { } own)
        {
            return divergence;
        }

        byte[] encoded = EvidenceCodec.Encode(request);
        await foreach (
            Task<ReadOnlyMemory<byte>?> asked in Task.WhenEach(
                    Healthy(divergence).Select(peer => AskAsync(peer, EvidenceQuestion.Writes, encoded))
                )
                .ConfigureAwait(false)
        )
        {
            if (await asked.ConfigureAwait(false) is { } answer && own.FindDifference(EvidenceCodec.DecodeWrites(answer)) is { } found)
            {
                Entry? entry = await host.Evidence.ReadEntryAsync(group, found.Index).ConfigureAwait(false);
                return divergence with
                {
                    Records = found.Records,
                    Command = entry is null ? null : DivergenceLocator.FindCommand(entry, found.Records),
                };
            }
        }

        return divergence;
    }

    /// <summary>Finds the records that differ by a comparison with a healthy replica, if they are unknown.</summary>
    private async Task<Divergence> FindRecordsAsync(Divergence divergence)
    {
        if (divergence.Group is not { } group)
        {
            return divergence;
        }

        bool isUnknown =
            divergence.Kind is DivergenceKind.PeerDigest or DivergenceKind.StoredDigest || divergence.Records.Any(r => !r.IsExpectedKnown);
        return isUnknown ? await CompareAsync(divergence, group).ConfigureAwait(false) : divergence;
    }

    /// <summary>Finds the command that wrote the differing records, if it is unknown.</summary>
    private async Task<Divergence> IdentifyCommandAsync(Divergence divergence) =>
        divergence is { Group: { } group, Command: null, Records.Count: > 0 }
            ? divergence with
            {
                Command = await FindCommandAsync(divergence, group).ConfigureAwait(false),
            }
            : divergence;

    private async Task<ReportedCommand?> FindCommandAsync(Divergence divergence, uint group)
    {
        ulong last = divergence.Entry.Index;
        ulong searched = divergence.Kind == DivergenceKind.PeerDigest ? MaxEntriesSearched : 1;
        for (
            ulong index = last;
            index > 0 && last - index < searched && await host.Evidence.ReadEntryAsync(group, index).ConfigureAwait(false) is { } entry;
            index--
        )
        {
            if (DivergenceLocator.FindCommand(entry, divergence.Records) is { } command)
            {
                return command;
            }
        }

        return null;
    }

    private async Task<Divergence> CompareAsync(Divergence divergence, uint group)
    {
        // Leaves the caller, whose timeout has to run while all rows are hashed.
        using GroupSnapshot? own = await host.Evidence.OpenViewAsync(group).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (own is null)
        {
            return divergence;
        }

        using var timeout = new CancellationTokenSource(ComparisonTimeout, time);
        BucketRequest request = DivergenceLocator.Ask(own, timeout.Token);
        byte[] encoded = EvidenceCodec.Encode(request);
        foreach (int peer in Healthy(divergence))
        {
            if (await AskAsync(peer, EvidenceQuestion.Records, encoded).ConfigureAwait(false) is { } answer)
            {
                return DivergenceLocator.Narrow(divergence, own, request, EvidenceCodec.DecodeBucketResponse(answer), timeout.Token);
            }
        }

        return divergence;
    }

    private async Task<Divergence> CollectEvidenceAsync(Divergence divergence)
    {
        ulong applied = StatusOf(divergence.Group)?.Applied.Index ?? 0;
        PeerEvidenceRequest request = PeerEvidenceComparison.Ask(divergence, applied);
        byte[] encoded = EvidenceCodec.Encode(request);
        PeerEvidence own = await host.Evidence.CollectAsync(request, peers.DescribeSelf()).ConfigureAwait(false);
        var answers = new Dictionary<int, PeerEvidence>();
        long began = time.GetTimestamp();

        // Stops after half of the timeout, so that the answers received until then are used.
        for (int round = 0; round < MaxRounds && time.GetElapsedTime(began) < EvidenceTimeout / 2; round++)
        {
            ReadOnlyMemory<byte>?[] said = await Task.WhenAll(peers.Others.Select(peer => AskAsync(peer, EvidenceQuestion.State, encoded)))
                .ConfigureAwait(false);
            foreach (PeerEvidence evidence in said.OfType<ReadOnlyMemory<byte>>().Select(EvidenceCodec.DecodePeerEvidence))
            {
                answers[evidence.Node.Node] = evidence;
            }

            if (answers.Count == peers.Others.Length && !PeerEvidenceComparison.IsIncomplete(request, answers.Values))
            {
                break;
            }

            await Task.Delay(RetryInterval, time).ConfigureAwait(false);
        }

        return PeerEvidenceComparison.Join(divergence, request, own, answers.Values);
    }

    private ReplicaStatus? StatusOf(uint? group) => host.Status().Replicas.FirstOrDefault(r => r.Group == group);

    /// <summary>
    /// Returns the nodes to compare with: those with the most frequent digest, or all other nodes if no digests are known.
    /// </summary>
    private int[] Healthy(Divergence divergence) =>
        divergence.Digests.Where(d => d.Node != peers.Self).GroupBy(d => d.Digest, d => d.Node).MaxBy(nodes => nodes.Count()) is { } most
            ? [.. most]
            : peers.Others;

    /// <summary>Sends a request to a node. Returns null if the answer is missing or empty.</summary>
    private async Task<ReadOnlyMemory<byte>?> AskAsync(int peer, EvidenceQuestion question, byte[] request)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await peers.AskAsync(peer, question, request, RequestTimeout).ConfigureAwait(false);
            return answer.IsEmpty ? null : answer;
        }
        catch (IOException e)
        {
            LogNotAnswered($"Node {peer}: {e.Message}");
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not compare the differing data with another node: {Reason}")]
    private partial void LogNotAnswered(string reason);
}
