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
        _subscribers = SubscribersOf(_manifests, "blue");
        _manifests.Run(["billing", "mail"]);
        _subscribers.ViewOf(WithoutClasses);
        _manifests.Run(["billing"]);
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

    [Fact]
    public void The_first_set_keeps_the_events_of_a_namespace_that_a_class_has_only_in_a_later_set()
    {
        var refunds = new Manifests();
        refunds.Run(["billing"], "namespace:refunds");
        ImplicitSubscribers green = SubscribersOf(refunds, "green");
        StreamLayout shared = _subscribers.AddSeenTo(WithoutClasses) with { Sets = new SiloSets(["blue", "green"], Version: 1) };

        shared = green.AddSeenTo(shared);

        const string Variant = "billing#namespace:refunds";
        Assert.Same(shared, _subscribers.AddSeenTo(shared));
        Assert.Same(shared, green.AddSeenTo(shared));
        Assert.Contains(Variant, _subscribers.ViewOf(shared).Absent);
        Assert.True(_subscribers.ViewOf(shared).Subscribes(Variant, StreamId.Create("refunds", "1")));
        Assert.True(green.ViewOf(shared).CanCatchUp(Variant));
    }

    private static ImplicitSubscribers SubscribersOf(Manifests manifests, string cluster) =>
        new(
            new GrainBindingsResolver(manifests),
            areServed: true,
            cluster,
            [new DefaultStreamNamespacePredicateProvider()],
            NullLogger.Instance
        );

    private sealed class Manifests : IClusterManifestProvider
    {
        public ClusterManifest Current { get; private set; } =
            new(MajorMinorVersion.Zero, ImmutableDictionary<SiloAddress, GrainManifest>.Empty);

        public IAsyncEnumerable<ClusterManifest> Updates => throw new NotSupportedException();

        public GrainManifest LocalGrainManifest => throw new NotSupportedException();

        public void Run(string[] classes, string pattern = "namespace:news")
        {
            var subscription = new GrainProperties(
                ImmutableDictionary
                    .Create<string, string>(StringComparer.Ordinal, StringComparer.Ordinal)
                    .Add("binding.1.type", WellKnownGrainTypeProperties.StreamBindingTypeValue)
                    .Add("binding.1.pattern", pattern)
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
