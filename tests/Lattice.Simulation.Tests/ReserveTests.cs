using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Simulation.Library;

namespace Lattice.Simulation.Tests;

/// <summary>What a client can do while all disks have less free space than the reserve, and more than half of it.</summary>
public sealed class ReserveTests
{
    private const long Reserve = 8 << 20;

    private readonly ClientScenario _s = new(reserve: Reserve);
    private readonly ReadOnlyMemory<byte>[] _keys;

    public ReserveTests()
    {
        _s.Run(() => _s.DelayAsync(20_000));
        _keys = [.. _s.KeysOf(1).Take(8).Append(_s.KeysOf(2).First()).Select(LibraryTypes.Bytes)];
        _s.Run(() => ExecuteAsync([.. _keys.Select(Put)]));
        _s.Cluster.Machines.ToList().ForEach(machine => machine.Disk.Capacity = machine.Disk.Used + Reserve - 1);
        _s.Run(() => _s.DelayAsync(20_000));
    }

    [Fact]
    public void A_transaction_over_groups_can_read_and_delete_but_not_store() =>
        _s.Run(async () =>
        {
            await Assert.ThrowsAsync<LatticeDiskFullException>(() => ExecuteAsync(Operation.Delete(_keys[0]), Put(_keys[^1])));
            Assert.All((await ExecuteAsync(Operation.Get(_keys[0]), Operation.Get(_keys[^1]))).Records, Assert.NotNull);

            await ExecuteAsync(Operation.Delete(_keys[0]), Operation.Delete(_keys[^1]));

            Assert.Equal(_keys.Length - 2, await _s.Client.ScanAsync().CountAsync());
        });

    [Fact]
    public void Deletes_pass_in_a_client_that_also_tries_to_store() =>
        _s.Run(async () =>
        {
            Task[] writes = [.. _keys[..^1].Select((key, i) => ExecuteAsync(i % 2 == 0 ? Put(key) : Operation.Delete(key)))];
            await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            Assert.All(writes, (write, i) => Assert.Equal(i % 2 == 0, write.Exception?.InnerException is LatticeDiskFullException));
            Assert.Equal(_keys.Length - 4, await _s.Client.ScanAsync().CountAsync());
        });

    private static Operation Put(ReadOnlyMemory<byte> key) => Operation.Put(key, key);

    private Task<CommandResult> ExecuteAsync(params Operation[] operations) => _s.Client.ExecuteAsync(new Command([], operations));
}
