using System.IO.Pipelines;

namespace Lattice.Protocol.Streams;

/// <summary>Both directions of a connection.</summary>
internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe
{
    /// <summary>Pipes without a thread: callers read and write the socket themselves, in large pieces. It stays open.</summary>
    /// <param name="socket">Stream of the socket.</param>
    /// <param name="useZeroByteReads">Keeps an idle connection from holding a buffer. Only for asynchronous reads.</param>
    public static DuplexPipe Of(Stream socket, bool useZeroByteReads) =>
        new(
            PipeReader.Create(
                socket,
                new StreamPipeReaderOptions(
                    bufferSize: 64 << 10,
                    minimumReadSize: 4 << 10,
                    leaveOpen: true,
                    useZeroByteReads: useZeroByteReads
                )
            ),
            FlushedWriter.To(socket, bufferSize: 64 << 10)
        );
}
