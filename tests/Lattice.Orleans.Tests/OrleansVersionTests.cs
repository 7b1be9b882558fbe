using System.Reflection;
using Lattice.Orleans.Directories;
using Lattice.Orleans.Membership;
using Lattice.Orleans.Reminders;
using Lattice.Orleans.Storage;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Tests;

/// <summary>The providers are compiled with the oldest supported Orleans, and these tests run with the newest.</summary>
public sealed class OrleansVersionTests
{
    [Theory]
    [InlineData(typeof(LatticeGrainStorage))]
    [InlineData(typeof(LatticeGrainDirectory))]
    [InlineData(typeof(LatticeMembershipTable))]
    [InlineData(typeof(LatticeReminderTable))]
    [InlineData(typeof(StreamQueueReader))]
    public void Orleans_calls_the_overloads_with_a_cancellation(Type provider)
    {
        MethodInfo[] called = [.. provider.GetInterfaces().SelectMany(contract => provider.GetInterfaceMap(contract).TargetMethods)];
        MethodInfo[] overloads = [.. provider.GetMethods().Where(method => method.GetParameters() is [.., { Name: "cancellationToken" }])];

        Assert.NotEmpty(overloads);
        Assert.Empty(overloads.Except(called));
    }
}
