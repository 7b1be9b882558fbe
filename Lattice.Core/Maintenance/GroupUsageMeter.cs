using System.Runtime.CompilerServices;
using Lattice.Core.Groups;
using Lattice.Core.Replication;

namespace Lattice.Core.Maintenance;

/// <summary>Size and load of a node's replicas. Measures the load on request, at most every few seconds. Thread-safe.</summary>
internal sealed class GroupUsageMeter(NodeCore core, SpaceReclaimer reclaimer, TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LoadWindow = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<Replica, Sample> _samples = [];

    public GroupUsage Of(uint group)
    {
        if (core.Find(group) is not { } replica)
        {
            return default;
        }

        bool isShrinking = reclaimer.IsShrinking(group);
        if (_samples.TryGetValue(replica, out Sample? last) && time.GetElapsedTime(last.At) < MaxAge)
        {
            return last.Usage with { Bytes = replica.Counters.StateBytes, IsShrinking = isShrinking };
        }

        var now = new Sample(time.GetTimestamp(), replica.Counters.Busy, Environment.CpuUsage.TotalTime, default);
        now = now with { Usage = new GroupUsage(replica.Counters.StateBytes, last is null ? 0 : MeanLoad(last, now), isShrinking) };
        _samples.AddOrUpdate(replica, now);
        return now.Usage;
    }

    private double MeanLoad(Sample last, Sample now)
    {
        // A loop also runs long if its thread waits for a core. More groups would not help then.
        TimeSpan elapsed = time.GetElapsedTime(last.At, now.At);
        double load = Math.Min((now.Loop - last.Loop) / elapsed, (now.Process - last.Process) / elapsed);
        return double.Lerp(load, last.Usage.Busy, Math.Exp(-(elapsed / LoadWindow)));
    }

    private sealed record Sample(long At, TimeSpan Loop, TimeSpan Process, GroupUsage Usage);
}
