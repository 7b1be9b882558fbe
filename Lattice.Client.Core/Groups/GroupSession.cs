using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Groups;

/// <summary>
/// A session with one group. It numbers the commands, so that the group applies a retried batch only once. It carries one batch at a
/// time, so the group may forget the results of all earlier ones. Not thread-safe.
/// </summary>
internal sealed class GroupSession(Guid id)
{
    private ulong _first;
    private ulong _next = 1;

    /// <summary>Assigns numbers to commands, and encodes them as a batch. The previous batch is completed or abandoned.</summary>
    public byte[] Begin(IReadOnlyList<Command> commands)
    {
        _first = _next;
        var numbered = new (ulong, Command)[commands.Count];
        for (int i = 0; i < numbered.Length; i++)
        {
            numbered[i] = (_next++, commands[i]);
        }

        return WriteBatch.Encode(id, _first, numbered);
    }

    /// <summary>Encodes empty commands that use up numbers of the current batch, so that the group never executes its commands.</summary>
    /// <param name="positions">Positions of these commands in the batch.</param>
    public byte[] Withdraw(IEnumerable<int> positions) =>
        WriteBatch.Encode(id, _first, [.. positions.Select(position => (_first + (ulong)position, new Command([], [])))]);
}
