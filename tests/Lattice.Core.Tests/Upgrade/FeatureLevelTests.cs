using Lattice.Core.Catalog;
using Lattice.Core.Groups;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Tests.Disk;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;

namespace Lattice.Core.Tests.Upgrade;

public sealed class FeatureLevelTests
{
    private static readonly NodeCoreOptions Options = new()
    {
        DataDirectory = "/data",
        Node = 3,
        Peers = [1, 2, 3],
        Levels = new LevelRange(1, FeatureLevels.Newest),
    };

    private readonly SetClock _clock = new();

    [Fact]
    public void A_new_cluster_uses_the_highest_level_that_all_nodes_support() =>
        Assert.Equal(new ClusterLevel { Level = 4 }, Keeper().Due(ClusterLevel.Unset, highest: 4));

    [Fact]
    public void The_level_is_raised_after_all_nodes_have_supported_a_higher_one_for_long_enough()
    {
        ClusterLevel now = Keeper().Due(new ClusterLevel { Level = 1 }, highest: 2);
        Assert.Equal((1, 2, _clock.Now.ToUnixTimeMilliseconds()), (now.Level, now.Next, now.NextSinceMs));
        _clock.Now += TimeSpan.FromHours(23);
        Assert.Equal(now, Keeper().Due(now, highest: 2));
        _clock.Now += TimeSpan.FromHours(1);
        Assert.Equal(new ClusterLevel { Level = 2 }, Keeper().Due(now, highest: 2));
    }

    [Fact]
    public void Without_a_delay_only_an_operator_raises_the_level()
    {
        FeatureLevelController keeper = new(Options with { FinalizeAfter = TimeSpan.Zero }, _clock);
        ClusterLevel now = keeper.Due(new ClusterLevel { Level = 1 }, highest: 2);
        _clock.Now += TimeSpan.FromDays(1000);
        Assert.Equal(now, keeper.Due(now, highest: 2));
    }

    [Fact]
    public void The_delay_restarts_when_a_node_returns_to_the_older_version()
    {
        ClusterLevel now = Keeper().Due(new ClusterLevel { Level = 1 }, highest: 2);
        _clock.Now += TimeSpan.FromHours(20);
        now = Keeper().Due(now, highest: 1);
        Assert.Equal(new ClusterLevel { Level = 1 }, now);
        now = Keeper().Due(now, highest: 2);
        _clock.Now += TimeSpan.FromHours(20);
        Assert.Equal(now, Keeper().Due(now, highest: 2));
    }

    [Fact]
    public void A_restored_cluster_keeps_the_level_of_its_backup_for_the_whole_delay()
    {
        ClusterLevel inBackup = Keeper().Due(new ClusterLevel { Level = 4 }, highest: 5);
        _clock.Now += TimeSpan.FromDays(7);
        FeatureLevelController keeper = Keeper();

        keeper.Recovered();

        ClusterLevel restored = keeper.Due(inBackup, highest: 5);
        Assert.Equal(4, restored.Level);
        _clock.Now += TimeSpan.FromHours(23);
        Assert.Equal(restored, keeper.Due(restored, highest: 5));
        _clock.Now += TimeSpan.FromHours(1);
        Assert.Equal(5, keeper.Due(restored, highest: 5).Level);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void An_old_level_is_raised_to_the_lowest_one_at_once_although_a_member_is_absent(int level)
    {
        FeatureLevelController keeper = new(Options with { Levels = FeatureLevels.OfThisBinary }, _clock);

        Assert.Equal(new ClusterLevel { Level = FeatureLevels.Oldest }, keeper.Due(new ClusterLevel { Level = level }, highest: null));
    }

    [Fact]
    public void The_delay_restarts_when_a_clock_that_was_ahead_set_its_start()
    {
        ClusterLevel written = Keeper().Due(new ClusterLevel { Level = 1 }, highest: 2);
        _clock.Now -= TimeSpan.FromDays(400);
        ClusterLevel corrected = Keeper().Due(written, highest: 2);
        _clock.Now += TimeSpan.FromDays(1);
        Assert.Equal(new ClusterLevel { Level = 2 }, Keeper().Due(corrected, highest: 2));
    }

    [Fact]
    public void It_is_never_lowered() =>
        Assert.Equal(new ClusterLevel { Level = 3 }, Keeper().Due(new ClusterLevel { Level = 3 }, highest: 2));

    [Fact]
    public void A_binary_that_does_not_support_the_level_refuses_to_start_before_any_change()
    {
        var disk = new FaultyDisk();
        disk.CreateDirectory("/data");
        new NodeIdentity
        {
            Node = 3,
            Incarnation = 77,
            ClusterId = 99,
            Level = FeatureLevels.Newest + 1,
        }.Save(disk, "/data");
        var devices = new NodeDevices(
            disk,
            new Lazy<IStateEngine>(() => throw new InvalidOperationException("The state was opened.")),
            _clock,
            new Random(1),
            null!,
            null!,
            new LamportClock(_clock)
        );

        FeatureLevelException refused = Assert.Throws<FeatureLevelException>(() => StartupIdentity.Determine(Options, devices));

        Assert.Equal(FeatureLevels.Newest + 1, refused.Level);
        Assert.Contains("Start the node with the version that the other nodes run", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 5, false, 6, true)]
    [InlineData(1, 6, false, 5, true)]
    [InlineData(1, 6, true, 5, false)]
    [InlineData(1, 6, false, 6, false)]
    [InlineData(1, 6, false, 0, false)]
    [InlineData(6, 7, false, 5, false)]
    public void A_peer_is_older_if_it_cannot_or_does_not_work_at_the_lowest_level(
        int oldest,
        int newest,
        bool hasHistory,
        int recorded,
        bool isOlder
    )
    {
        var peers = new OlderPeers(FeatureLevels.OfThisBinary);

        Assert.Equal(isOlder, peers.IsOlder(2, new LevelRange(oldest, newest), hasHistory, recorded));
        Assert.Equal(isOlder ? [2] : [], peers.All);
    }

    [Fact]
    public void An_entry_of_an_unknown_level_is_not_applied()
    {
        byte[] payload = EntryPayload.Encode(1, [], FeatureLevels.Newest + 1);
        Assert.False(EntryPayload.TryReadTime(payload, out _));
        Assert.Contains(
            "feature level",
            Assert.Throws<StateFormatException>(() => EntryPayload.Decode(payload)).Message,
            StringComparison.Ordinal
        );
    }

    private FeatureLevelController Keeper() => new(Options, _clock);

    private sealed class SetClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(60);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
