using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Grains.Abstractions.Connections;

/// <summary>Tells Lattice's own connections from those of Orleans on the same port, by their first bytes.</summary>
internal static class ProtocolMark
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether a connection starts with the magic number, and consumes it if so.</summary>
    /// <exception cref="ConnectionAbortedException">The peer sent too little within 10 s.</exception>
    public static async ValueTask<bool> TakeAsync(PipeReader input, ReadOnlyMemory<byte> mark)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (true)
        {
            ReadResult read = await ReadAsync(input, deadline.Token).ConfigureAwait(false);
            if (Begins(read.Buffer, mark.Span) is not { } begins)
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (read.IsCompleted || read.IsCanceled)
                {
                    return false;
                }

                continue;
            }

            input.AdvanceTo(begins ? read.Buffer.GetPosition(mark.Length) : read.Buffer.Start);
            return begins;
        }
    }

    private static async ValueTask<ReadResult> ReadAsync(PipeReader input, CancellationToken deadline)
    {
        try
        {
            return await input.ReadAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (deadline.IsCancellationRequested)
        {
            throw new ConnectionAbortedException("The peer did not identify its protocol in time.", e);
        }
    }

    /// <summary>Returns whether the data starts with the magic number; null if there is too little data to tell.</summary>
    private static bool? Begins(ReadOnlySequence<byte> buffer, ReadOnlySpan<byte> mark)
    {
        int length = (int)Math.Min(buffer.Length, mark.Length);
        Span<byte> first = stackalloc byte[length];
        buffer.Slice(0, length).CopyTo(first);
        return !mark.StartsWith(first) ? false
            : length == mark.Length ? true
            : null;
    }
}
