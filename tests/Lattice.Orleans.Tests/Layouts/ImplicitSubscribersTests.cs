using System.Collections.Immutable;
using System.Net;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Metadata;
using Orleans.Streams;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>The only silo of a new class ends before this silo's copy of the layout has that class.</summary>
public sealed class ImplicitSubscribersTests
{
    private static readonly StreamLayout WithoutClasses = StreamLayout.Of(new QueuePlan(3, false));

    private readonly Manifests _manifests = new();
    private readonly ImplicitSubscribers _subscribers;

    public ImplicitSubscribersTests()
    {
        _subscribers = new(
            new GrainBindingsResolver(_manifests),
            areServed: true,
            "blue",
            [new DefaultStreamNamespacePredicateProvider()],
            NullLogger.Instance
        );
        _manifests.Run("billing", "mail");
        _subscribers.ViewOf(WithoutClasses);
        _manifests.Run("billing");
    }

    [Fact]
    public void A_class_that_has_run_is_absent_before_the_layout_has_it() =>
        Assert.Equal(["mail"], _subscribers.ViewOf(WithoutClasses).Absent);

    [Fact]
    public void It_is_added_to_the_layout_after_its_silo_has_ended() =>
        Assert.Equal(["billing", "mail"], _subscribers.AddSeenTo(WithoutClasses).Subscribers.Select(known => known.Class));

    [Fact]
    public void It_does_not_return_after_an_operator_has_removed_it()
    {
        StreamLayout forgotten = _subscribers.AddSeenTo(WithoutClasses).Forget("mail");

        Assert.Empty(_subscribers.ViewOf(forgotten).Absent);
        Assert.Empty(_subscribers.ViewOf(WithoutClasses).Absent);
    }

    private sealed class Manifests : IClusterManifestProvider
    {
        public ClusterManifest Current { get; private set; } =
            new(MajorMinorVersion.Zero, ImmutableDictionary<SiloAddress, GrainManifest>.Empty);

        public IAsyncEnumerable<ClusterManifest> Updates => throw new NotSupportedException();

        public GrainManifest LocalGrainManifest => throw new NotSupportedException();

        public void Run(params string[] classes)
        {
            var subscription = new GrainProperties(
                ImmutableDictionary
                    .Create<string, string>(StringComparer.Ordinal, StringComparer.Ordinal)
                    .Add("binding.1.type", WellKnownGrainTypeProperties.StreamBindingTypeValue)
                    .Add("binding.1.pattern", "namespace:news")
            );
            var silo = new GrainManifest(
                classes.ToImmutableDictionary(GrainType.Create, _ => subscription),
                ImmutableDictionary<GrainInterfaceType, GrainInterfaceProperties>.Empty
            );
            Current = new ClusterManifest(
                new MajorMinorVersion(Current.Version.Major + 1, 0),
                Current.Silos.SetItem(SiloAddress.New(IPAddress.Loopback, 1, 1), silo)
            );
        }
    }
}
