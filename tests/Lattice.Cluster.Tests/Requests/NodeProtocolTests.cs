using System.Net;
using System.Reflection;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Grains.Access;
using Lattice.Node.Calls;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>The calls that are declared without Orleans agree with the grains, and with the nodes of earlier versions.</summary>
public sealed class NodeProtocolTests
{
    private static readonly (string Name, LatticeRole Role)[] Calls =
    [
        .. typeof(AdminCalls)
            .GetFields()
            .Select(field => field.GetValue(null)!)
            .Select(call => (Get<string>(call, "Name"), Get<LatticeRole>(call, "Role"))),
    ];

    [Fact]
    public void Every_call_has_a_handler() =>
        Assert.Equal(
            Calls.Select(call => call.Name).Order(),
            new CallHandlers(null!, null!, null!, null!, null!, null!, null!, null!, null!, null!, null!, null!, null!)
                .CreateDispatcher()
                .Names.Order()
        );

    [Fact]
    public void A_client_needs_the_highest_role_for_the_calls_between_nodes()
    {
        IInvokable[] calls =
        [
            .. typeof(ReplicaService)
                .Assembly.GetTypes()
                .Where(typeof(IInvokable).IsAssignableFrom)
                .Select(type => (IInvokable)Activator.CreateInstance(type)!),
        ];

        Assert.Contains(calls, call => call.GetMethodName() == nameof(IReplicaCalls.Shutdown));
        Assert.All(calls, call => Assert.Equal(LatticeRole.Admin, RequiredRoles.Of(call, grain: null)));
    }

    [Theory]
    [InlineData("10.0.1.11:11111", 123_456_789)]
    [InlineData("[fd00::1]:65535", 1)]
    public void A_process_is_serialized_like_the_address_of_a_silo(string endpoint, int generation)
    {
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer>();
        var silo = SiloAddress.New(IPEndPoint.Parse(endpoint), generation);
        PeerProcess process = SiloProcesses.ProcessOf(silo);

        Assert.Equal(process, serializer.Deserialize<PeerProcess>(serializer.SerializeToArray(silo)));
        Assert.Equal(silo, serializer.Deserialize<SiloAddress>(serializer.SerializeToArray(process)));
    }

    private static T Get<T>(object call, string property) => (T)call.GetType().GetProperty(property)!.GetValue(call)!;
}
