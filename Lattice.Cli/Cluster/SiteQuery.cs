using System.Net;
using System.Net.Sockets;
using Lattice.Client;
using Lattice.Client.Core.Gateways;
using Lattice.Node.Standby;

namespace Lattice.Cli.Cluster;

/// <summary>Greets the gateways of a site. A node of a standby answers with its status.</summary>
internal static class SiteQuery
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <exception cref="CommandFailedException">A standby shows its status only to another token.</exception>
    /// <exception cref="LatticeAccessException">A node rejects the token or the certificate.</exception>
    public static Task<SiteAnswer[]> AskAsync(ClusterLocation location, CancellationToken cancellation) =>
        AskAsync(location, order: null, cancellation);

    /// <summary>Also gives the nodes of a standby an order, unless that is null.</summary>
    public static Task<SiteAnswer[]> AskAsync(ClusterLocation location, PromotionOrder? order, CancellationToken cancellation) =>
        Task.WhenAll(location.Members.Select(member => AskAsync(location, member, order, cancellation)));

    /// <summary>Returns the answers if the nodes are a standby; null if one serves, or none answers.</summary>
    public static async Task<SiteAnswer[]?> FindStandbyAsync(ClusterLocation location, CancellationToken cancellation)
    {
        SiteAnswer[] answers = await AskAsync(location, cancellation);
        bool isStandby = Array.Exists(answers, answer => answer.Standby is not null) && Array.TrueForAll(answers, a => a.Histories is []);
        return isStandby ? answers : null;
    }

    private static async Task<SiteAnswer> AskAsync(
        ClusterLocation location,
        MemberLocation member,
        PromotionOrder? order,
        CancellationToken cancellation
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        try
        {
            IPEndPoint gateway = await GatewayAddress.FindAsync(member.Gateway, attempt: 0, deadline.Token);
            using RequestConnection? connection = await RequestConnection.OpenAsync(
                gateway,
                location.Token,
                ClientTls.CreateHandshake(location.ClientTls),
                new ConnectionActivity(),
                deadline.Token,
                order?.Encode()
            );
            return new SiteAnswer(member.Id, Standby: null, connection is { History: var served } ? [served.Id, .. served.Ended] : []);
        }
        catch (StandbyReplyException reply)
        {
            string needed = order is null ? "Use a token with a role" : "A promotion needs a token with the role admin";
            StandbyStatus status = StandbyStatus.TryDecode(reply.Status.Span)
                ?? throw new CommandFailedException(
                    ExitCodes.NotPermitted,
                    $"{reply.Message} {needed}: "
                        + "one from the standby's own [security] tokens_file, or one that 'lattice token create' has stored in the primary."
                );
            return new SiteAnswer(status.Self.Node, status, Histories: []);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or LatticeAccessException { Refusal: null })
        {
            // A node that stops during the handshake looks like one that rejects the certificate.
            cancellation.ThrowIfCancellationRequested();
            return new SiteAnswer(member.Id, Standby: null, Histories: []);
        }
    }
}
