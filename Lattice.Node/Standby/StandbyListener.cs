using System.Text;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Standby;

/// <summary>
/// Answers the greeting of a client with the reason why a standby does not serve it, and with the node's status. The client then tries
/// again later, as with a node that is down. It never rejects a token, because the client would give up on the primary too.
/// The command that promotes the node then sends one <see cref="PromotionOrder"/>.
/// </summary>
/// <param name="authorizer">Null: clients need no token.</param>
internal sealed class StandbyListener(StandbyNode standby, TimeProvider time, ITokenAuthorizer? authorizer = null) : IClientListener
{
    // A seal has the history, and the end of each group.
    private const int LongestOrder = 4 << 20;

    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(5);

    public async Task ServeAsync(IClientConnection connection)
    {
        using var deadline = new CancellationTokenSource(GreetingTimeout, time);
        if (await ReadAsync(connection, RequestStream.LongestGreeting, deadline.Token) is not { } greeting)
        {
            return;
        }

        ClientIdentity client = connection.Identify(greeting.Payload.IsEmpty ? null : Encoding.UTF8.GetString(greeting.Payload.Span));
        var demand = new Demand("the status of a standby", LatticeRole.Read);
        bool maySeeStatus = client.Refusal is null && authorizer?.Permits(client, demand) != false;
        string message = client.Refusal ?? (maySeeStatus ? standby.Notice : standby.NoticeWithoutRights);
        await ReplyAsync(connection, greeting, message, maySeeStatus, deadline.Token);

        // Any other client closes the connection now. Closing first could discard the reply.
        if (maySeeStatus && await ReadAsync(connection, LongestOrder, deadline.Token) is { Kind: RequestKind.Call } call)
        {
            string? refusal = TryObey(PromotionOrder.Decode(call.Payload.Span), client);
            await ReplyAsync(connection, call, refusal ?? standby.Notice, hasStatus: refusal is null, deadline.Token);
        }

        await connection.Transport.Input.ReadAsync(deadline.Token);
    }

    private static async Task<RequestFrame?> ReadAsync(IClientConnection connection, int maxBytes, CancellationToken deadline) =>
        await FrameStream.TakeOneAsync(connection.Transport.Input, maxBytes).AsTask().WaitAsync(deadline) is { } frame
            ? RequestFrame.Read(frame)
            : null;

    /// <summary>Returns why the client may not give orders; null if it may.</summary>
    private string? TryObey(PromotionOrder order, ClientIdentity client)
    {
        TokenRecord? bearer = null;
        if (authorizer?.Authorize(client, new Demand("promote", LatticeRole.Admin), out bearer) is { } refusal)
        {
            return refusal.Message;
        }

        standby.Obey(bearer is null ? order : order with { Who = $"{order.Who} (token '{bearer.Name}')" });
        return null;
    }

    private async Task ReplyAsync(
        IClientConnection connection,
        RequestFrame request,
        string message,
        bool hasStatus,
        CancellationToken deadline
    )
    {
        var reply = new ReplyFrame(
            request.Id,
            new ShardReply
            {
                Status = ShardStatus.Unavailable,
                Message = message,
                Payload = hasStatus ? standby.Status.Encode() : default,
            }
        );
        byte[] encoded = new byte[reply.Length];
        reply.WriteTo(encoded);
        FrameStream.Write(connection.Transport.Output, encoded);
        await connection.Transport.Output.FlushAsync(deadline);
    }
}
