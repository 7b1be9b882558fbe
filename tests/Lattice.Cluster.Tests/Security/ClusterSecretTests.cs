using System.IO.Pipelines;
using System.Net;
using Lattice.Embedded.Security;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Cluster.Tests.Security;

/// <summary>The handshake with which two nodes authenticate each other.</summary>
public sealed class ClusterSecretTests : IDisposable
{
    private static readonly IPEndPoint Node = IPEndPoint.Parse("10.0.0.1:5001");

    private readonly string _file = Path.GetTempFileName();
    private readonly ClusterSecret _secret;

    public ClusterSecretTests()
    {
        File.WriteAllText(_file, "a secret of a whole cluster");
        _secret = ClusterSecret.Read(_file);
    }

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Two_nodes_with_the_same_secret_authenticate_each_other() =>
        Assert.Equal((null, null), await MeetAsync(dialled: IPEndPoint.Parse("[::ffff:10.0.0.1]:5001")));

    [Fact]
    public async Task A_man_in_the_middle_cannot_relay_the_handshake_to_a_node()
    {
        (string? connecting, string? accepting) = await MeetAsync(dialled: IPEndPoint.Parse("10.6.6.6:5001"));
        Assert.Equal("it does not know the cluster's secret", connecting);
        Assert.Equal("it does not know the cluster's secret", accepting);
    }

    /// <summary>
    /// Returns the error at each end when a man in the middle relays every byte between a node and one that dialled another
    /// address.
    /// </summary>
    private async Task<(string? Connecting, string? Accepting)> MeetAsync(IPEndPoint dialled)
    {
        var there = new Pipe();
        var back = new Pipe();
        Task<string?> accepting = _secret.AcceptAsync(
            new DefaultConnectionContext("accepts") { Transport = new Ends(there.Reader, back.Writer) },
            Node
        );
        string? connecting = await _secret.ConnectAsync(
            new DefaultConnectionContext("connects") { Transport = new Ends(back.Reader, there.Writer), RemoteEndPoint = dialled }
        );
        await there.Writer.CompleteAsync();
        return (connecting, await accepting);
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
