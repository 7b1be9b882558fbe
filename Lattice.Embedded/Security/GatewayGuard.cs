using System.Buffers;
using System.IO.Pipelines;
using Lattice.Embedded.Connections;
using Lattice.Grains;
using Lattice.Node.Admission;
using Lattice.Protocol.Streams;
using Microsoft.AspNetCore.Connections;
using Orleans.Metadata;
using Orleans.Runtime.Messaging;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Session;

namespace Lattice.Embedded.Security;

/// <summary>
/// Validates the data of every client connection with a <see cref="ClientFrameInspector"/>, and closes connections whose client
/// does not identify itself in time.
/// </summary>
internal sealed class GatewayGuard(
    GatewayCallers callers,
    GrainTypeResolver types,
    ClusterAddresses addresses,
    AccessLog log,
    ConnectionLog connections,
    SerializerSessionPool sessions,
    Serializer<GrainAddressCacheUpdate> updates,
    ITokenAuthorizer? authorizer = null,
    ClientMessageLimit? limit = null
) : IConnectionMiddleware
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Lazy<IReadOnlyList<GrainType>> _ownGrains = new(() =>
        [
            .. typeof(LatticeGrainServices)
                .Assembly.GetTypes()
                .Where(t => typeof(Grain).IsAssignableFrom(t) && !t.IsAbstract)
                .Select(types.GetGrainType),
        ]
    );

    private readonly Func<ReadOnlySequence<byte>, int, IEnumerable<GrainId>> _movedGrains = MovedGrains(sessions, updates);

    /// <summary>Returns a decoder for the moved grains in a message.</summary>
    public static Func<ReadOnlySequence<byte>, int, IEnumerable<GrainId>> MovedGrains(
        SerializerSessionPool sessions,
        Serializer<GrainAddressCacheUpdate> updates
    ) =>
        (bytes, count) =>
        {
            using SerializerSession session = sessions.GetSession();
            var reader = Reader.Create(bytes, session);
            var moved = new GrainId[count];
            for (int i = 0; i < count; i++)
            {
                moved[i] = updates.Deserialize(ref reader)?.GrainId ?? default;
            }

            return moved;
        };

    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        IDuplexPipe transport = context.Transport;
        Func<string, bool>? isValid = authorizer is null ? null : token => Identify(token, context);
        var inspector = new ClientFrameInspector(
            client => callers.Add(client, context.RemoteEndPoint),
            _ownGrains.Value,
            addresses.Contain,
            isValid,
            _movedGrains,
            limit?.Bytes ?? int.MaxValue
        );
        var answers = new ResponseWriter(transport.Output, new UnreadLimit(UnreadLimit.OfClients, () =>
            {
                connections.Refused(NodePort.Clients, RefusalReason.Unread, context.RemoteEndPoint);
                context.Abort();
            }));
        var reader = new GuardedReader(transport.Input, inspector, answers, problem =>
            log.Connection(AccessReason.Protocol, "a connection to the gateway", context.RemoteEndPoint, problem)
        );
        context.Transport = new Pipes(reader, answers);
        using var deadline = new CancellationTokenSource(Timeout);
        using CancellationTokenRegistration strangers = deadline.Token.Register(() =>
        {
            if (!inspector.IsIdentified)
            {
                connections.Refused(NodePort.Clients, RefusalReason.Unidentified, context.RemoteEndPoint);
                context.Abort();
            }
        });
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            context.Transport = transport;
            if (inspector.Client is { } client)
            {
                callers.Remove(client, context.RemoteEndPoint);
            }
        }
    }

    /// <summary>Returns whether a token is valid. The connection then counts for its share, or is closed.</summary>
    private bool Identify(string token, ConnectionContext context)
    {
        if (authorizer!.FindValid(token) is not { } bearer)
        {
            return false;
        }

        context.Features.Get<ConnectionShare>()?.ClaimOrClose($"token '{bearer.Name}'");
        return true;
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
