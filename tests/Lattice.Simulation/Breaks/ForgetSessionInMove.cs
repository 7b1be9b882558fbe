using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>The former owner of a slot rejects a retry of a write that it has executed. So the new owner executes it again.</summary>
internal sealed class ForgetSessionInMove : DeliberateBreak
{
    private readonly ForgetSession _forget = new();

    public override ReadOnlyMemory<byte> RewriteWrite(Replica replica, ReadOnlyMemory<byte> batch)
    {
        if (
            replica.Status.Slots is not { } table
            || !WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader)
            || reader.IsInternal
        )
        {
            return batch;
        }

        var command = new ParsedCommand();
        for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
        {
            if (command.OperationCount > 0 && table.Owned.Contains(SlotHash.SlotOf(batch.Span[command.Operations[0].Key])))
            {
                return batch;
            }
        }

        return _forget.RewriteWrite(batch);
    }
}
