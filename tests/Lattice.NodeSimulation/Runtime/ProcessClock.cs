using Lattice.Core.Threading;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>The clock of a machine as one process sees it: its timers wait while the process is paused, and end with it.</summary>
internal sealed class ProcessClock(NodeProcess process) : BackgroundTimeProvider
{
    private NodeClock Clock => process.Machine.Clock;

    public override long TimestampFrequency => Clock.TimestampFrequency;

    public override long GetTimestamp() => Clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => Clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ITimer timer = null!;
        return timer = Clock.CreateTimer(Fire, null, dueTime, period);

        void Fire(object? unused)
        {
            process.Enter(() => callback(state));
            if (!process.Alive)
            {
                timer.Dispose();
            }
        }
    }
}
