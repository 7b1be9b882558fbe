using System.Net;
using Lattice.Silo.Configuration;
using Lattice.Silo.Page;
using Microsoft.AspNetCore.Http;

namespace Lattice.Cluster.Tests.Page;

public sealed class DataAccessTests
{
    [Theory]
    [InlineData("127.0.0.1", "localhost:9001", false, null, true)]
    [InlineData("::1", "[::1]:9001", false, null, true)]
    [InlineData("127.0.0.1", "other.example:9001", false, null, false)]
    [InlineData("192.0.2.1", "localhost:9001", false, null, false)]
    [InlineData("192.0.2.1", "node1:9001", true, null, true)]
    [InlineData("127.0.0.1", "localhost:9001", true, HttpSecurity.Plain, false)]
    [InlineData("127.0.0.1", "localhost:9001", true, HttpSecurity.Tls, false)]
    [InlineData("192.0.2.1", "node1:9001", false, HttpSecurity.MutualTls, true)]
    public async Task Records_need_the_setting_and_the_credentials_of_a_client(
        string remote,
        string host,
        bool hasTokens,
        HttpSecurity? withTls,
        bool mayRead
    )
    {
        await using var cluster = new InProcessCluster(1);
        NodeSettings settings = cluster.Settings(1) with
        {
            Security = new SecuritySettings(
                "",
                "",
                "",
                withTls is null ? null : new TlsSettings("", "", ""),
                withTls ?? HttpSecurity.Plain
            ),
        };
        var context = new DefaultHttpContext
        {
            Connection = { RemoteIpAddress = IPAddress.Parse(remote) },
            Request = { Host = new HostString(host) },
        };

        Assert.NotNull(DataAccess.Refusal(context, settings, hasToken: true));
        Assert.Equal(mayRead, DataAccess.Refusal(context, settings with { ShowsData = true }, hasTokens) is null);
    }
}
