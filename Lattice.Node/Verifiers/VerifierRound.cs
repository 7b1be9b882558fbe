using Lattice.Core.Consensus;
using Lattice.Core.Verification;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Verifiers;

/// <summary>A comparison of the replicas of a group. Immutable.</summary>
/// <param name="Members">Membership of the group.</param>
/// <param name="Samples">Status of each replica that responded.</param>
/// <param name="Verdict">Result of the comparison.</param>
internal sealed record VerifierRound(Configuration Members, IReadOnlyList<ReplicaSample> Samples, DigestVerdict Verdict)
{
    /// <summary>Compares the replicas: determines an entry that all have applied, and compares their digests after it.</summary>
    /// <param name="shard">The group's grain.</param>
    /// <param name="guess">
    /// The common entry of the previous comparison; 0 if none. For an idle group, it saves the second request.
    /// </param>
    public static async Task<VerifierRound> RunAsync(IGroupCalls shard, ulong guess)
    {
        IReadOnlyList<ReplicaSample> answers = await (guess == 0 ? shard.GetStatus() : shard.GetDigests(guess));
        List<DigestSample> samples = [.. answers.Select(a => a.ToSample())];
        Configuration members = DigestComparison.MembersOf(samples);
        IReadOnlyList<DigestSample> participants = DigestComparison.Participants(samples, members);
        ulong index = DigestComparison.CommonIndex(participants);
        Dictionary<int, UInt128> digests = [];
        if (index > 0)
        {
            IReadOnlyList<DigestSample> there =
                index == guess
                    ? participants
                    : DigestComparison.Participants([.. (await shard.GetDigests(index)).Select(a => a.ToSample())], members);
            foreach (DigestSample sample in there)
            {
                if (sample.Digest is { } digest)
                {
                    digests[sample.Node] = digest;
                }
            }
        }

        return new VerifierRound(members, answers, DigestComparison.Judge(members, participants, index, digests));
    }

    /// <summary>Returns the replicas that report a given verification state.</summary>
    public IEnumerable<ReplicaSample> In(VerificationState state) => Samples.Where(s => s.State == state.ToString());
}
