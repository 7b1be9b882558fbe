using System.Text;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Standby;

/// <summary>
/// Answers the greeting of a client with the reason why a standby does not serve it, and with the node's status. The client then tries
/// again later, as with a node that is down. It never rejects a token, because the client would give up on the primary too.
/// </summary>
/// <param name="authorizer">Null: clients need no token.</param>
internal sealed class StandbyListener(StandbyNode standby, TimeProvider time, ITokenAuthorizer? authorizer = null) : IClientListener
{
    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(5);

    public async Task ServeAsync(IClientConnection connection)
    {
        using var deadline = new CancellationTokenSource(GreetingTimeout, time);
        if (
            await FrameStream.TakeOneAsync(connection.Transport.Input, RequestStream.LongestGreeting).AsTask().WaitAsync(deadline.Token)
            is not { } frame
        )
        {
            return;
        }

        RequestFrame greeting = RequestFrame.Read(frame);
        ClientIdentity client = connection.Identify(greeting.Payload.IsEmpty ? null : Encoding.UTF8.GetString(greeting.Payload.Span));
        var demand = new Demand("the status of a standby", LatticeRole.Read);
        bool maySeeStatus = client.Refusal is null && authorizer?.Permits(client, demand) != false;
        var reply = new ReplyFrame(
            greeting.Id,
            new ShardReply
            {
                Status = ShardStatus.Unavailable,
                Message = client.Refusal ?? standby.Notice,
                Payload = maySeeStatus ? standby.Status.Encode() : default,
            }
        );
        byte[] encoded = new byte[reply.Length];
        reply.WriteTo(encoded);
        FrameStream.Write(connection.Transport.Output, encoded);
        await connection.Transport.Output.FlushAsync(deadline.Token);

        // Closing first could discard the reply.
        await connection.Transport.Input.ReadAsync(deadline.Token);
    }
}
