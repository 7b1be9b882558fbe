using System.Net;
using Lattice.Client;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>An application that calls grains without <see cref="LatticeClient"/>.</summary>
internal static class PlainOrleansClient
{
    public static IHost Create(string cluster, string gateway, string? token, LatticeTls? tls)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(IPEndPoint.Parse(gateway));
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster, cluster));
            client.UseLatticeCredentials(token, tls);
        });
        return builder.Build();
    }
}
