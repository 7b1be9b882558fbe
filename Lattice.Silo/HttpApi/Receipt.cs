using Lattice.Protocol;
using Lattice.Silo.Records;

namespace Lattice.Silo.HttpApi;

/// <summary>The value of the record that an idempotency key has (<c>docs/internals/state-format.md</c>).</summary>
/// <param name="Request">Hash of the request.</param>
/// <param name="Branch">The branch that the request has taken.</param>
/// <param name="AwaitsAnswer">Whether a second write is to add the answer, because it depends on the records.</param>
/// <param name="Answer">Null if the revision of the receipt is all that is known.</param>
internal sealed record Receipt(UInt128 Request, TransactionBranch Branch, bool AwaitsAnswer, WriteAnswer? Answer = null)
{
    private const byte Version = 1;

    /// <summary>Returns null if the value is no receipt of this version.</summary>
    public static Receipt? Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new WireReader(value.Span);
        bool isKnown = reader.U8() == Version;
        var receipt = new Receipt(reader.Id(), (TransactionBranch)reader.U8(), AwaitsAnswer: reader.U8() != 0);
        if (!reader.AtEnd)
        {
            receipt = receipt with { Answer = new WriteAnswer(reader.U16(), reader.U64(), value[reader.Bytes32()]) };
        }

        return isKnown && reader.AtEnd ? receipt : null;
    }

    public byte[] Encode()
    {
        var writer = new WireWriter();
        writer.U8(Version);
        writer.Id(Request);
        writer.U8((byte)Branch);
        writer.U8(AwaitsAnswer ? (byte)1 : (byte)0);
        if (Answer is not null)
        {
            writer.U16((ushort)Answer.Status);
            writer.U64(Answer.Revision);
            writer.Bytes32(Answer.Body.Span);
        }

        return writer.ToArray();
    }
}
