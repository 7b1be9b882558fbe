using Lattice.Core.Commands;
using Lattice.Grains.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>Records of moving slots are lost or changed between the source and the target.</summary>
/// <param name="damage">Returns the operations that the target gets instead of an import or a deletion.</param>
internal sealed class DamageCopy(Func<Operation, Operation[]> damage) : DeliberateBreak
{
    public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
    {
        var command = new ParsedCommand();
        if (
            !WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader)
            || !reader.IsInternal
            || !reader.TryRead(command)
            || command.OperationCount < 2
        )
        {
            return batch;
        }

        List<Operation> operations = [];
        foreach (ParsedOperation sent in command.Operations[..^1])
        {
            operations.AddRange(
                damage(
                    sent.Kind == Operation.Import
                        ? Operation.ImportRecord(batch[sent.Key], batch[sent.Value], sent.Revision, sent.ExpiryMs)
                        : Operation.Delete(batch[sent.Key])
                )
            );
        }

        operations.Add(Operation.Put(default, batch[command.Operations[^1].Value]));
        return WriteBatch.EncodeInternal(new Command([Condition.HasValue(default, batch[command.Conditions[0].Value])], operations));
    }
}
