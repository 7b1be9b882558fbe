using System.Globalization;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>The volume of the state becomes full before that of the log.</summary>
[Full(Part.Incidents)]
public sealed class StateVolumeTests : IDisposable
{
    private const int MaxWrites = 500;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // With such a small log, the state is flushed after a few writes.
    private readonly TestCluster _cluster = new(nodes: 1, extra: "[storage]\nmax_wal_size_mb = 1\n");
    private readonly string _value = new('v', 100_000);
    private readonly FullVolume _volume = new();

    [Fact]
    public void A_node_without_space_for_its_state_refuses_writes_until_there_is_some()
    {
        using NodeProcess node = Start(FullVolume.NoSpace);
        _cluster.WaitUntilHealthy();
        int acknowledged = WriteUntilRefused();
        Assert.True(node.IsRunning, node.Output);

        _volume.Free();
        Eventually.Holds(() => _cluster.Run("put", "last", "value"), r => r.ExitCode == 0, Timeout, () => node.Output);
        Assert.True(node.IsRunning, node.Output);
        AssertHolds(acknowledged);
    }

    [Fact]
    public void A_node_over_its_disk_quota_stops_with_advice_and_returns_with_all_data()
    {
        int acknowledged;
        using (NodeProcess node = Start(FullVolume.QuotaExceeded))
        {
            _cluster.WaitUntilHealthy();
            acknowledged = WriteUntilRefused();
            Assert.True(node.WaitForExit(Timeout), node.Output);
            AssertAdvises(node);
        }

        // The service manager restarts the node, which fails again until there is free space.
        using (NodeProcess node = Start(FullVolume.QuotaExceeded))
        {
            Assert.True(node.WaitForExit(Timeout), node.Output);
            AssertAdvises(node);
        }

        _volume.Free();
        using NodeProcess last = Start(FullVolume.QuotaExceeded);
        _cluster.WaitUntilHealthy();
        AssertHolds(acknowledged);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _volume.Dispose();
    }

    private static void AssertAdvises(NodeProcess node)
    {
        // The unit file does not restart a node that exits with code 65.
        Assert.NotEqual(DivergedNode.ExitCode, node.ExitCode);
        Assert.Contains("raise the quota ('quota -s' shows it), then start the node again", node.Output, StringComparison.Ordinal);
    }

    private NodeProcess Start(int error)
    {
        Dictionary<string, string> environment = _volume.Mount(Path.Combine(_cluster.DataOf(1), "state"), FailingCall.Write, error);
        return new NodeProcess(1, _cluster.ConfigurationOf(1), _cluster.Root, environment: environment);
    }

    /// <summary>Fills the volume and writes until the node refuses.</summary>
    /// <returns>The number of acknowledged writes.</returns>
    private int WriteUntilRefused()
    {
        _volume.Fill();
        for (int i = 0; i < MaxWrites; i++)
        {
            if (_cluster.Run("put", $"key-{i}", _value, "--timeout", "5").ExitCode != 0)
            {
                return i;
            }
        }

        throw new InvalidOperationException($"The node took {MaxWrites} writes though its state cannot be written.");
    }

    private void AssertHolds(int acknowledged)
    {
        Assert.True(acknowledged > 0);
        ProcessResult count = _cluster.Run("count", "key-");
        Assert.True(count.ExitCode == 0 && int.Parse(count.Output, CultureInfo.InvariantCulture) >= acknowledged, count.ToString());
    }
}
