using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Verifiers;

/// <summary>Converts the samples of replicas to and from their messages.</summary>
internal static class ReplicaSamples
{
    public static ReplicaSample Of(DigestSample sample, DateTimeOffset processStartedAt, IReadOnlyList<Incident> halts) =>
        new()
        {
            Node = sample.Node,
            Incarnation = sample.Incarnation,
            ProcessStartedAt = processStartedAt,
            State = sample.State.ToString(),
            Term = sample.Term,
            Members = sample.Members.IsEmpty ? default : ConfigurationCodec.Encode(sample.Members),
            First = sample.First,
            Last = sample.Last,
            Index = sample.Index,
            Digest = sample.Digest?.ToString("x32", CultureInfo.InvariantCulture) ?? "",
            Halts = halts,
        };

    public static DigestSample ToSample(this ReplicaSample sample) =>
        new()
        {
            Node = sample.Node,
            Incarnation = sample.Incarnation,
            State = Enum.TryParse(sample.State, out VerificationState state) ? state : VerificationState.Unproven,
            Term = sample.Term,
            Members = sample.Members.IsEmpty ? Configuration.Empty : ConfigurationCodec.Decode(sample.Members.Span),
            First = sample.First,
            Last = sample.Last,
            Index = sample.Index,
            Digest = UInt128.TryParse(sample.Digest, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out UInt128 digest)
                ? digest
                : null,
        };
}
