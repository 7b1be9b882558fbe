using System.Collections.Concurrent;
using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>A primary and its synchronous standby. A client inserts rows, and a monitor looks for two primaries.</summary>
internal sealed class PatroniPair(PatroniMember a, PatroniMember b, ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentBag<string> _acknowledged = [];
    private Task<int>? _monitor;
    private Task<int>? _writer;
    private volatile bool _isStopping;

    public PatroniMember A => a;

    public PatroniMember B => b;

    /// <summary>Makes <see cref="A"/> the primary, and starts client and monitor.</summary>
    public void Start(string endpoints)
    {
        a.Start();
        Until(() => a.IsPrimary);
        b.Start();
        WaitForStandby(endpoints, "b");
        Assert.NotNull(a.Query("create table rows (id int)"));
        _monitor = RepeatAsync(_ => Assert.False(a.IsPrimary && b.IsPrimary && a.IsPrimary, "There are two primaries."));
        _writer = RepeatAsync(id =>
        {
            if ((a.Query($"insert into rows values ({id})") ?? b.Query($"insert into rows values ({id})")) is not null)
            {
                _acknowledged.Add($"{id}");
            }
        });
    }

    public void WaitForStandby(string endpoints, string name) =>
        Until(() =>
            ProcessResult
                .OfTool("etcdctl", $"--endpoints={endpoints}", "get", "/service/test/sync")
                .Output.Contains($"\"sync_standby\":\"{name}\"", StringComparison.Ordinal)
        );

    public void WaitForWrites()
    {
        int before = _acknowledged.Count;
        Until(() => _acknowledged.Count > before + 25);
    }

    /// <summary>Causes a failure, waits until the standby is the primary, ends the failure, and waits for writes.</summary>
    public void FailOver(PatroniMember standby, Action fail, Action heal)
    {
        long began = Stopwatch.GetTimestamp();
        fail();
        Until(() => standby.IsPrimary);
        output.WriteLine($"The standby took over after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        heal();
        WaitForWrites();
    }

    /// <summary>Stops the client, and checks that the primary has all acknowledged rows.</summary>
    public async Task VerifyAsync(PatroniMember primary)
    {
        _isStopping = true;
        await _writer!;
        output.WriteLine($"{_acknowledged.Count} rows acknowledged; {await _monitor!} checks for two primaries");
        Assert.True(primary.IsPrimary, primary.Log);
        Assert.Empty(_acknowledged.Except(primary.Query("select id from rows")!.Split('\n')));
    }

    public void Dispose()
    {
        _isStopping = true;
        a.Dispose();
        b.Dispose();
    }

    private void Until(Func<bool> holds) => Eventually.Holds(holds, held => held, EtcdNodes.Deadline, () => $"{a.Log}\n{b.Log}", Pause);

    private async Task<int> RepeatAsync(Action<int> step)
    {
        int count = 0;
        while (!_isStopping)
        {
            await Task.Delay(Pause).ConfigureAwait(false);
            step(count++);
        }

        return count;
    }
}
