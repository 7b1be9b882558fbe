using Lattice.Core.Commands;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>A node reads a transaction's missing record as an abort, although its ticket still lets it commit.</summary>
internal sealed class RecoverWithoutTicket : DeliberateBreak
{
    public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
    {
        var command = new ParsedCommand();
        if (
            !WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader)
            || reader.Client != 0
            || !reader.TryRead(command)
            || command.Operations is not [{ Kind: OperationKind.Get } record, { Kind: OperationKind.Get }]
            || SystemKeys.KindOf(batch.Span[record.Key]) != SystemKind.Transaction
        )
        {
            return batch;
        }

        Operation getRecord = Operation.Get(batch[record.Key]);
        return WriteBatch.Encode([new Command([], [getRecord, getRecord]) { Step = TransactionStep.Execute }]);
    }
}
