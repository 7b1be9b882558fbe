using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Combines the restored counters of stream queues with the present ones, after the events are written. Put back one by one, <c>last</c>
/// could end up below <c>delivered</c>, and the next events would count as delivered.
/// </summary>
internal sealed class QueuePositions(ILatticeClient client)
{
    private const int MaxConflicts = 1000;

    private static readonly string[] Counters = ["last", "delivered", "base"];

    // The keys are in Latin-1, which has a character for each byte.
    private readonly ConcurrentDictionary<string, long> _restored = new(StringComparer.Ordinal);

    public void Add(byte[] key, byte[] value) => _restored[Encoding.Latin1.GetString(key)] = Parse(value);

    public Task WriteAsync() => Task.WhenAll(_restored.Keys.Select(key => key[..(key.LastIndexOf('/') + 1)]).Distinct().Select(WriteAsync));

    private static long Parse(ReadOnlySpan<byte> number) => long.Parse(number, NumberStyles.None, CultureInfo.InvariantCulture);

    /// <summary>Numbers are never used twice, and the delivery continues with the first event that waits in either.</summary>
    private static Position Combine(params Position[] both)
    {
        long last = both.Max(position => position.Last);
        long delivered = both.Min(position => position.Delivered < position.Last ? position.Delivered : last);
        return new Position(last, delivered, both.Max(position => position.Base));
    }

    private async Task WriteAsync(string queue)
    {
        byte[][] keys = [.. Counters.Select(name => Encoding.Latin1.GetBytes(queue + name))];
        var restored = Position.Of([.. Counters.Select(name => _restored.GetValueOrDefault(queue + name))]);
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            LatticeRecord?[] records = await Task.WhenAll(keys.Select(key => client.GetAsync(key)));
            long[] present = [.. records.Select(record => record is null ? 0 : Parse(record.Value.Span))];
            long[] wanted = Combine(Position.Of(present), restored).Numbers;

            // A condition on a counter that stays would fail all the time in a busy queue.
            int[] changed = [.. Enumerable.Range(0, keys.Length).Where(i => wanted[i] != present[i])];
            var write = new Command(
                [.. changed.Select(i => records[i] is { } read ? Condition.HasValue(keys[i], read.Value) : Condition.IsAbsent(keys[i]))],
                [.. changed.Select(i => Operation.Put(keys[i], Encoding.ASCII.GetBytes(wanted[i].ToString(CultureInfo.InvariantCulture))))]
            );
            if (changed.Length == 0 || (await client.ExecuteAsync(write)).Status == CommandStatus.Done)
            {
                return;
            }
        }

        throw new LatticeOverloadedException("A stream queue changes too often to be restored. Stop the silos, and repeat the command.");
    }

    private sealed record Position(long Last, long Delivered, long Base)
    {
        public long[] Numbers => [Last, Delivered, Base];

        public static Position Of(long[] numbers) => new(numbers[0], numbers[1], numbers[2]);
    }
}
