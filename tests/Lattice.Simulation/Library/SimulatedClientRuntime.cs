using Lattice.Client.Core.Gateways;
using Lattice.Grains.Requests;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Library;

/// <summary>Keeps the client library on the thread of the simulation, in virtual time. Callers must not cancel requests.</summary>
internal sealed class SimulatedClientRuntime(VirtualClock clock, SeededRandom random) : ClientRuntime
{
    public override TimeProvider Time => clock;

    public override long NowMs => clock.Now / VirtualClock.Millisecond;

    public override double NextJitter() => random.NextDouble();

    public override ulong NextId() => random.NextUInt64() | 1;

    public override Guid NewGuid() => random.NextGuid();

    public override Guid NewSession(ulong applied) => WriteBatch.NewSession(applied, random.NextBytes);

    public override CancellationTokenSource Deadline(TimeSpan timeout, CancellationToken cancellation) => new(timeout, clock);

    public override CancellationToken ForDelay(CancellationToken cancellation) => CancellationToken.None;

    public override Task Shared(Task task) => task.WaitAsync(TimeSpan.FromDays(1), clock);

    public override void Queue(IThreadPoolWorkItem work) => Continue(work.Execute);

    protected override void Continue(Action continuation) => clock.After(random.Between(1L, 20L), continuation);
}
