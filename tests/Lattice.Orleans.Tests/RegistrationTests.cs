using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Orleans.Tests;

/// <summary>This file imports no namespace of Lattice, on purpose. The other tests import them, and so call the released methods.</summary>
public sealed class RegistrationTests
{
    [Fact]
    public async Task A_node_and_its_clients_are_added_with_the_usual_namespaces_of_a_host()
    {
        using var folder = new TestFolder();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free()).AddLattice(options => options.DataDirectory = folder.File("data"))
        );
        builder.Services.AddLatticeClient();
        builder.Services.AddKeyedLatticeClient("other", options => options.Gateways.Add("127.0.0.1:1"));

        using IHost host = builder.Build();
        await host.StartAsync();

        Client.ILatticeClient client = host.Services.GetRequiredService<Client.ILatticeClient>();
        await client.PutAsync("greeting", "hello");
        Assert.Equal("hello", (await client.GetAsync("greeting"))?.Text);
        Assert.NotSame(client, host.Services.GetRequiredKeyedService<Client.ILatticeClient>("other"));
        await host.StopAsync();
    }
}
