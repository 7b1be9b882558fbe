using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Lattice.Client;
using static Lattice.Orleans.Tests.OrderApplication;

namespace Lattice.Orleans.Tests.Indexes;

public sealed class LookupCostTests
{
    [Theory]
    [InlineData(10, 32)]
    [InlineData(400_000, 3)]
    public async Task The_first_state_of_a_lookup_is_read_with_at_most_a_mebibyte_of_others(int noteLength, int expectedReads)
    {
        ILatticeClient client = DispatchProxy.Create<ILatticeClient, CountingClient>();
        var counting = (CountingClient)client;
        await using OrderApplication shop = await StartAsync(client);
        var order = new Order { Customer = "ann", Note = new string('x', noteLength) };
        await Task.WhenAll(Enumerable.Range(0, 40).Select(n => shop[n].SetAsync(order)));
        Assert.Equal(40, await shop.States.FindAsync<Order>("customer", "ann").CountAsync());
        int before = counting.StateReads;

        await shop.States.FindAsync<Order>("customer", "ann").FirstAsync();

        Assert.Equal(expectedReads, counting.StateReads - before);
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class CountingClient : DispatchProxy
    {
        private readonly InMemoryLatticeClient _real = new();
        private int _stateReads;

        public int StateReads => Volatile.Read(ref _stateReads);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (
                targetMethod!.Name == nameof(ILatticeClient.GetAsync)
                && args is [ReadOnlyMemory<byte> key, ..]
                && Encoding.UTF8.GetString(key.Span).Contains("/state/", StringComparison.Ordinal)
            )
            {
                Interlocked.Increment(ref _stateReads);
            }

            return targetMethod.Invoke(_real, BindingFlags.DoNotWrapExceptions, null, args, null);
        }
    }
}
