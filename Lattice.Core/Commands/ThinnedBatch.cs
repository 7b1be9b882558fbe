using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// A write batch of which the leader rejects some commands as busy, before the log. The others go on, since they may unlock keys. The
/// client cannot tell that from a rejection by the state machine, and withdraws the commands as usual.
/// </summary>
internal sealed class ThinnedBatch(byte[] rest, int commands, Dictionary<int, string> rejections)
{
    /// <summary>The batch of the other commands.</summary>
    public byte[] Rest => rest;

    public bool IsEmpty => rejections.Count == commands;

    /// <summary>Returns null if the batch is malformed.</summary>
    /// <param name="batch">The whole batch.</param>
    /// <param name="rejections">The message for the number of each rejected command.</param>
    public static ThinnedBatch? Of(ReadOnlyMemory<byte> batch, Dictionary<int, string> rejections)
    {
        var command = new ParsedCommand();
        if (!WriteBatchReader.TryOpen(batch.Span, command, out WriteBatchReader reader, out int count))
        {
            return null;
        }

        List<byte> kept = [.. batch.Span[..WriteBatch.HeaderBytes]];
        for (int i = 0; i < count; i++)
        {
            int start = reader.Position;
            reader.TryRead(command);
            if (!rejections.ContainsKey(i))
            {
                kept.AddRange(batch.Span[start..reader.Position]);
            }
        }

        byte[] rest = [.. kept];
        BinaryPrimitives.WriteInt32LittleEndian(rest.AsSpan(WriteBatch.HeaderBytes - sizeof(int)), count - rejections.Count);
        return new ThinnedBatch(rest, count, rejections);
    }

    /// <summary>Returns the results of the whole batch.</summary>
    public byte[] Complete(ReadOnlyMemory<byte> resultsOfRest)
    {
        List<ReadOnlyMemory<byte>> results = IsEmpty ? [] : [.. WriteBatchParts.ReadResults(resultsOfRest).Select(result => result.Bytes)];
        bool isForgotten = !IsEmpty && WriteBatch.IsSessionForgotten(resultsOfRest);
        foreach ((int number, string message) in rejections.OrderBy(rejection => rejection.Key))
        {
            results.Insert(number, isForgotten ? results[0] : WriteBatchParts.EncodeRefusal(RefusalReason.Busy, message));
        }

        return WriteBatchParts.EncodeResults(results);
    }
}
