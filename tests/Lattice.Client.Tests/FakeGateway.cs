using System.Buffers.Binary;
using System.Collections.Concurrent;
using Lattice.Client.Core.Gateways;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Tests;

/// <summary>A gateway whose replies the test sets.</summary>
internal sealed class FakeGateway(int node, Func<uint, byte[], Task<ShardReply>> answer) : IGateway
{
    private const int LowestAt = 1 + 16;
    private const int CountAt = LowestAt + 8;
    private const int FirstCommandAt = CountAt + 4;

    /// <summary>The node id; 0 once the connection is closed.</summary>
    public int Node { get; set; } = node;

    public bool IsConnected => true;

    /// <summary>When bytes were last transferred; by default long ago.</summary>
    public Func<long> Activity { get; init; } = () => 0;

    public long LastActivity => Activity();

    /// <summary>All received payloads, in order.</summary>
    public ConcurrentQueue<byte[]> Calls { get; } = new();

    public int LastTimeoutMs { get; private set; }

    public int Failures { get; private set; }

    /// <summary>How often a client asked for the applied index to begin a session.</summary>
    public ulong SessionsBegun { get; private set; }

    /// <summary>Whether the client knows that the node is shutting down.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>The applied index at which the session of a batch began.</summary>
    public static ulong BeganOf(byte[] batch) => BinaryPrimitives.ReadUInt64LittleEndian(batch.AsSpan(1));

    public static ulong LowestOf(byte[] batch) => BinaryPrimitives.ReadUInt64LittleEndian(batch.AsSpan(LowestAt));

    public static int CountOf(byte[] batch) => BinaryPrimitives.ReadInt32LittleEndian(batch.AsSpan(CountAt));

    public static ulong FirstSequenceOf(byte[] batch) => BinaryPrimitives.ReadUInt64LittleEndian(batch.AsSpan(FirstCommandAt));

    /// <summary>A reply that all commands of a batch were executed, with their sequences as revisions and without records.</summary>
    public static ShardReply Done(byte[] batch)
    {
        int count = CountOf(batch);
        byte[] result = new byte[5 + (10 * count)];
        result[0] = 1;
        BinaryPrimitives.WriteInt32LittleEndian(result.AsSpan(1), count);
        for (int i = 0; i < count; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(result.AsSpan(5 + (10 * i) + 1), FirstSequenceOf(batch) + (ulong)i);
        }

        return new ShardReply { Status = ShardStatus.Ok, Payload = result };
    }

    /// <summary>A reply that all commands of a batch were refused because the session has expired.</summary>
    public static ShardReply SessionForgotten(byte[] batch)
    {
        var results = new MemoryStream();
        using var writer = new BinaryWriter(results);
        writer.Write((byte)1);
        writer.Write(CountOf(batch));
        for (int i = 0; i < CountOf(batch); i++)
        {
            writer.Write((byte)CommandStatus.Refused);
            writer.Write(0UL);
            writer.Write((ushort)RefusalReason.SessionForgotten);
            writer.Write((ushort)0);
        }

        return new ShardReply { Status = ShardStatus.Ok, Payload = results.ToArray() };
    }

    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) => CallAsync(group, request);

    /// <summary>Answers the client's request for the applied index before its first write without recording it.</summary>
    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) =>
        request.Payload.Span.SequenceEqual(QueryBatch.EncodeGets([]))
            ? Task.FromResult(new ShardReply { Status = ShardStatus.Ok, Payload = UpToWhere(++SessionsBegun) })
            : CallAsync(group, request);

    public Task<ClusterTopology> TopologyAsync() => throw new NotSupportedException();

    public Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs) => throw new NotSupportedException();

    public int GrainCallCount { get; private set; }

    /// <summary>The answer to every grain call. They are not answered until the test sets it.</summary>
    public TaskCompletionSource<object> GrainAnswer { get; } = new();

    public async Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments)
    {
        GrainCallCount++;
        return (TResult)await GrainAnswer.Task.ConfigureAwait(false);
    }

    public void Failed() => Failures++;

    public int NoLeaderReports { get; private set; }

    public void OnNoLeader() => NoLeaderReports++;

    public void OnShutdown() => IsStopping = true;

    public int AnswerCount { get; private set; }

    public void Answered() => AnswerCount++;

    private static byte[] UpToWhere(ulong applied)
    {
        byte[] answer = new byte[1 + 8 + 4];
        answer[0] = 1;
        BinaryPrimitives.WriteUInt64LittleEndian(answer.AsSpan(1), applied);
        return answer;
    }

    private Task<ShardReply> CallAsync(uint group, ShardRequest request)
    {
        byte[] payload = request.Payload.ToArray();
        Calls.Enqueue(payload);
        LastTimeoutMs = request.TimeoutMs;
        return answer(group, payload);
    }
}
