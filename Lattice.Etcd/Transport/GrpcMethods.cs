using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Lattice.Etcd.Services;

namespace Lattice.Etcd.Transport;

/// <summary>Serves the methods over gRPC.</summary>
internal sealed class GrpcMethods(CallRunner runner, Action<IMethodTable> addMethods) : IServiceMethodProvider<GrpcMethods>
{
    private const int FlushBytes = 64 << 10;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcMethods> context) => addMethods(new Table(context, runner));

    private static Method<TRequest, TResponse> MethodOf<TRequest, TResponse>(Route route, MethodType type)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        new(type, route.Name.Split('/')[0], route.Name.Split('/')[1], MarshallerOf<TRequest>(), MarshallerOf<TResponse>());

    private static Marshaller<T> MarshallerOf<T>()
        where T : class, IMessage<T>, new() =>
        new(
            static (message, context) =>
            {
                context.SetPayloadLength(message.CalculateSize());
                message.WriteTo(context.GetBufferWriter());
                context.Complete();
            },
            static context => (T)Parsers<T>.Parser.ParseFrom(context.PayloadAsReadOnlySequence())
        );

    private static async Task SendAsync<T>(IServerStreamWriter<T> writer, IEnumerable<T> responses, ServerCallContext context, Call call)
    {
        System.IO.Pipelines.PipeWriter body = context.GetHttpContext().Response.BodyWriter;
        writer.WriteOptions = Buffered;
        bool hasWritten = false;
        foreach (T response in responses)
        {
            await writer.WriteAsync(response, CancellationToken.None);
            hasWritten = true;
            if (body.UnflushedBytes >= FlushBytes)
            {
                await body.FlushAsync(call.Cancellation);
            }
        }

        if (hasWritten)
        {
            await body.FlushAsync(call.Cancellation);
        }
    }

    /// <summary>They need no descriptors, whose reflection would delay the first call.</summary>
    private static class Parsers<T>
        where T : IMessage<T>, new()
    {
        // Requests are stored in the log, where a later version could give unknown fields a meaning.
        public static readonly MessageParser Parser = new MessageParser<T>(static () => new T()).WithDiscardUnknownFields(true);
    }

    private sealed class Table(ServiceMethodProviderContext<GrpcMethods> methods, CallRunner runner) : IMethodTable
    {
        public void Unary<TRequest, TResponse>(Route route, Func<TRequest, Call, Task<TResponse>> handle)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() =>
            methods.AddUnaryMethod(MethodOf<TRequest, TResponse>(route, MethodType.Unary), [], (_, request, context) =>
                runner.RunAsync(route, context.GetHttpContext(), request, handle, context.CancellationToken)
            );

        public void Streaming<TRequest, TResponse>(Route route, Func<IAsyncEnumerable<TRequest>, Send<TResponse>, Call, Task> handle)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() =>
            methods.AddDuplexStreamingMethod(
                MethodOf<TRequest, TResponse>(route, MethodType.DuplexStreaming),
                [],
                (_, reader, writer, context) =>
                    runner.StreamAsync(
                        route,
                        context.GetHttpContext(),
                        call =>
                            handle(reader.ReadAllAsync(call.Cancellation), responses => SendAsync(writer, responses, context, call), call),
                        context.CancellationToken
                    )
            );
    }
}
