using Lattice.Grains.Requests;

namespace Lattice.Client.Groups;

/// <summary>
/// A session with one group. It numbers the commands, so that the group applies a retried batch only once. A retried command
/// keeps its number. The group may forget results below the lowest number that is still in flight.
/// </summary>
internal sealed class GroupSession(Guid id)
{
    private readonly Lock _gate = new();
    private readonly SortedSet<ulong> _inFlight = [];
    private ulong _last;

    /// <summary>Assigns numbers to commands, and encodes them as a batch.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="first">Number of the first command, for <see cref="End"/>.</param>
    public byte[] Begin(IReadOnlyList<Command> commands, out ulong first)
    {
        ulong lowest;
        lock (_gate)
        {
            first = _last + 1;
            _last += (ulong)commands.Count;
            _inFlight.Add(first);
            lowest = _inFlight.Min;
        }

        var numbered = new (ulong, Command)[commands.Count];
        for (int i = 0; i < numbered.Length; i++)
        {
            numbered[i] = (first + (ulong)i, commands[i]);
        }

        return WriteBatch.Encode(id, lowest, numbered);
    }

    /// <summary>Encodes empty commands that use up numbers of a batch in flight, so that the group never executes its commands.</summary>
    public byte[] Withdraw(IEnumerable<ulong> sequences)
    {
        lock (_gate)
        {
            return WriteBatch.Encode(id, _inFlight.Min, [.. sequences.Select(sequence => (sequence, new Command([], [])))]);
        }
    }

    /// <summary>Marks a batch as completed or abandoned.</summary>
    public void End(ulong first)
    {
        lock (_gate)
        {
            _inFlight.Remove(first);
        }
    }
}
