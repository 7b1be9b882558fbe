using Lattice.Core.Commands;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>A transaction over groups locks nothing in the groups where it only reads.</summary>
internal sealed class ReadWithoutLock : DeliberateBreak
{
    // After the sequence, the number of conditions and the marker of the first command.
    private const int PhaseAt = WriteBatch.HeaderBytes + 8 + 1 + 1;

    public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
    {
        var command = new ParsedCommand();
        if (
            !WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader)
            || !reader.TryRead(command)
            || command is not { Phase: TransactionPhase.Prepare, StepKeys: [] }
            || Array.Exists(command.Operations.ToArray(), operation => operation.Kind != OperationKind.Get)
        )
        {
            return batch;
        }

        byte[] unlocked = batch.ToArray();
        unlocked[PhaseAt] = (byte)TransactionPhase.Execute;
        Array.Clear(unlocked, PhaseAt + 1, 16);
        return unlocked;
    }
}
