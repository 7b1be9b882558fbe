using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Lattice.Bench.Peers.Valkey;

/// <summary>
/// Sends each write together with its <c>WAITAOF</c>. That command blocks its connection, so each concurrent caller has its own, which
/// a multiplexing library does not offer.
/// </summary>
/// <param name="address">The primary.</param>
/// <param name="replicas">Replicas that have to sync a write. With one, a majority has it, as in Lattice and etcd.</param>
internal sealed class ValkeyStoreClient(string address, int replicas = 1) : IExpiringClient
{
    private readonly ConcurrentStack<StreamReader> _idle = new();
    private readonly byte[] _wait = Encode(Bytes("WAITAOF"), Bytes("1"), Bytes($"{replicas}"), Bytes("5000"));

    public Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation) =>
        SetAsync(Encode(Bytes("SET"), key, value), cancellation);

    public Task WriteAsync(byte[] key, byte[] value, TimeSpan timeToLive, CancellationToken cancellation) =>
        SetAsync(Encode(Bytes("SET"), key, value, Bytes("PX"), Bytes($"{(long)timeToLive.TotalMilliseconds}")), cancellation);

    public Task ReadAsync(byte[] key, CancellationToken cancellation) =>
        CallAsync(
            Encode(Bytes("GET"), key),
            async replies =>
            {
                if (await ReadNumberAsync(replies, '$', cancellation) is >= 0 and var length)
                {
                    await replies.ReadBlockAsync(new char[length + 2], cancellation);
                }
            },
            cancellation
        );

    public ValueTask DisposeAsync()
    {
        _idle.ToList().ForEach(connection => connection.Dispose());
        return ValueTask.CompletedTask;
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[] Encode(params byte[][] words)
    {
        using var command = new MemoryStream();
        command.Write(Bytes($"*{words.Length}\r\n"));
        foreach (byte[] word in words)
        {
            command.Write(Bytes($"${word.Length}\r\n"));
            command.Write(word);
            command.Write("\r\n"u8);
        }

        return command.ToArray();
    }

    private static async Task<int> ReadNumberAsync(StreamReader replies, char kind, CancellationToken cancellation) =>
        await replies.ReadLineAsync(cancellation) is var line && line?.StartsWith(kind) == true
            ? int.Parse(line.AsSpan(1), provider: null)
            : throw new IOException($"Valkey answered '{line}'.");

    private Task SetAsync(byte[] command, CancellationToken cancellation) =>
        CallAsync(
            [.. command, .. _wait],
            async replies =>
            {
                if (
                    await replies.ReadLineAsync(cancellation) != "+OK"
                    || await ReadNumberAsync(replies, '*', cancellation) != 2
                    || await ReadNumberAsync(replies, ':', cancellation) < 1
                    || await ReadNumberAsync(replies, ':', cancellation) < replicas
                )
                {
                    throw new IOException("Too few servers of Valkey have synced the write.");
                }
            },
            cancellation
        );

    private async Task CallAsync(byte[] request, Func<StreamReader, Task> read, CancellationToken cancellation)
    {
        StreamReader connection = _idle.TryPop(out StreamReader? idle) ? idle : await ConnectAsync(cancellation);
        try
        {
            await connection.BaseStream.WriteAsync(request, cancellation);
            await read(connection);
            _idle.Push(connection);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private async Task<StreamReader> ConnectAsync(CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPEndPoint.Parse(address), cancellation);

        // In Latin-1, each byte is one character.
        return new StreamReader(new NetworkStream(socket, ownsSocket: true), Encoding.Latin1, false, 16 << 10);
    }
}
