using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Tests.Disk;
using Lattice.Core.Tracing;

namespace Lattice.Core.Tests.Replication;

public sealed class StartupIdentityTests
{
    private const string Log = "/data/wal";

    private static readonly NodeCoreOptions Options = new()
    {
        DataDirectory = "/data",
        Node = 3,
        Peers = [1, 2, 3],
    };

    private readonly FaultyDisk _disk = new();

    [Fact]
    public void A_member_without_log_segments_gets_a_new_incarnation_even_if_the_logs_identity_remains()
    {
        ulong first = Start().Incarnation;
        Write($"{Log}/00000001.wal");
        Assert.Equal(first, Start().Incarnation);
        (Start() with { ClusterId = 99 }).Save(_disk, Options.DataDirectory);
        Assert.Equal(first, Start().Incarnation);

        _disk.Delete($"{Log}/00000001.wal");
        NodeIdentity next = Start();
        Assert.NotEqual(first, next.Incarnation);
        Assert.Equal(99UL, next.ClusterId);
    }

    private NodeIdentity Start()
    {
        var devices = new NodeDevices(
            _disk,
            new Lazy<IStateEngine>(() => new MemoryEngine()),
            TimeProvider.System,
            Random.Shared,
            null!,
            null!,
            new LamportClock(TimeProvider.System)
        );
        return StartupIdentity.Determine(Options, devices).Identity;
    }

    private void Write(string path)
    {
        using IDiskFile file = _disk.Open(path, DiskFileMode.Create);
        file.Write(0, [1]);
    }
}
