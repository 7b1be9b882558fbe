using Lattice.Core.Commands;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>A node that finishes a client's transaction discards its intents, although it was committed.</summary>
internal sealed class AbortAfterCommit : DeliberateBreak
{
    public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
    {
        var command = new ParsedCommand();
        if (
            !WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader)
            || reader.Client != 0
            || !reader.TryRead(command)
            || command.Phase != TransactionPhase.Commit
            || command.StepKeys.Exists(key => batch.Span[key.Key].IndexOf("leased"u8) >= 0)
        )
        {
            return batch;
        }

        KeyRevision[] keys = [.. command.StepKeys.Select(key => new KeyRevision(batch[key.Key], 0))];
        return WriteBatch.Encode([new Command([], []) { Step = new TransactionStep(TransactionPhase.Abort, command.Transaction, keys) }]);
    }
}
