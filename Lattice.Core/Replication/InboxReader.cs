using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Dispatches the due ticks and the inputs of a replica at the beginning of a turn. Used by the replica's loop.</summary>
internal sealed class InboxReader(
    InputGate gate,
    ReplicaSettings settings,
    TickClock clock,
    InputHandler handler,
    Hibernation hibernation,
    ReplicaTrace trace
)
{
    // Bounds a turn, so that the groups of a thread alternate.
    private const int MaxInputsPerTurn = 2048;

    /// <returns>Whether inputs may be left.</returns>
    public bool TakeInputs(ReplicaLoop loop)
    {
        TakeTicks();
        int taken = 0;
        for (; taken < MaxInputsPerTurn && gate.TryTake(out ReplicaInput input); taken++)
        {
            if (settings.LeaseReads)
            {
                // The process may have been stopped since: a read that came afterwards must not be answered by a lease of the time before.
                TakeTicks();
            }

            Take(loop, input);
        }

        if (gate.IsHolding)
        {
            hibernation.Wake();
        }

        hibernation.Update();
        return taken == MaxInputsPerTurn;
    }

    /// <summary>Empties the inbox of a replica that is fenced or retired.</summary>
    public void RejectInputs(ReplicaLoop loop)
    {
        hibernation.Wake();
        gate.Open();
        while (gate.TryTake(out ReplicaInput input))
        {
            // Commands of the node still run: it has to stop in order, and to collect evidence.
            if (input.Kind is not ReplicaInputKind.Message)
            {
                try
                {
                    Take(loop, input);
                }
                catch (Exception e) when (e is StateDivergenceException or InvariantViolationException)
                {
                    // The node already stops for the first finding and explains that one.
                    trace.Fenced(loop.State.Applied);
                }
            }
        }
    }

    private void TakeTicks()
    {
        if (hibernation.Watch is { } watch)
        {
            hibernation.CatchUp(watch);
            if (hibernation.Watch is null)
            {
                // Raft acts on the silence of a peer with a tick.
                handler.OnTick(isLast: true);
            }

            return;
        }

        for (long ticks = clock.TakeDue(); ticks > 0; ticks--)
        {
            handler.OnTick(isLast: ticks == 1);
            hibernation.Tick();
        }
    }

    private void Take(ReplicaLoop loop, ReplicaInput input)
    {
        switch (input.Kind)
        {
            case ReplicaInputKind.Message:
                hibernation.OnMessage(input.Message!);
                handler.OnMessage(input.Message!);
                trace.Observe(loop.Raft);
                break;
            case ReplicaInputKind.Command:
                input.Command!(loop);
                break;
            default:
                hibernation.Wake();
                handler.OnRequest(input);
                break;
        }
    }
}
