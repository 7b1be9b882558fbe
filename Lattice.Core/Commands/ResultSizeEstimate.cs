using Lattice.Grains.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Estimates the maximum size of a write batch's result. The real size is known only after execution, and until the commit every
/// replica keeps all results of an entry in memory.
/// </summary>
internal sealed class ResultSizeEstimate(StateLimits limits)
{
    // The longest refusals have about 400 bytes.
    private const int BytesPerCommand = 512;

    // A record without its value: revision, expiry, length, and the result of its condition or the value of a counter.
    private const int BytesPerRecord = 44;

    private readonly ParsedCommand _command = new();

    /// <summary>Returns the maximum size; for a malformed batch, that of its refusals.</summary>
    public long Of(ReadOnlySpan<byte> batch)
    {
        if (!WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            return (long)BytesPerCommand * Math.Max(1, WriteBatchReader.CountOf(batch));
        }

        long bytes = (long)BytesPerCommand * Math.Max(1, reader.Count);
        long values = 0;
        for (int i = 0; i < reader.Count && reader.TryRead(_command); i++)
        {
            bytes += (long)BytesPerRecord * Math.Max(_command.ConditionCount, _command.OperationCount);
            values += Math.Max(_command.ConditionCount, Reads() ? _command.OperationCount : 0);
        }

        return bytes + Math.Min(values * limits.MaxValueBytes, limits.MaxResultBytes);
    }

    private bool Reads()
    {
        foreach (ref readonly ParsedOperation operation in _command.Operations)
        {
            if (operation.Kind == OperationKind.Get)
            {
                return true;
            }
        }

        return false;
    }
}
