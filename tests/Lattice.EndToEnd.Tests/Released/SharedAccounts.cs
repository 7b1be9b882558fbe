using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>
/// Moves units between a few accounts, with the present client and with the command line of a former release. Meanwhile an auditor reads
/// all accounts in one transaction: their sum has to be zero.
/// </summary>
internal sealed class SharedAccounts
{
    private const int Count = 8;
    private const int PresentWriters = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly ILatticeClient _client;
    private readonly long[] _balances = new long[Count];
    private readonly Task[] _callers;

    // The acknowledged calls of each caller.
    private readonly int[] _calls;
    private volatile bool _isStopped;

    public SharedAccounts(TestCluster cluster, ILatticeClient client, FormerRelease release)
    {
        _client = client;
        Func<Task>[] calls =
        [
            .. Enumerable.Repeat(() => TransferAsync(SendWithClientAsync), PresentWriters),
            () => TransferAsync((from, to) => SendWithCommandAsync(cluster, release, from, to)),
            async () => Assert.Equal(0, (await ReadAllAsync()).Sum()),
        ];
        _calls = new int[calls.Length];
        _callers = [.. calls.Select((call, caller) => Task.Run(() => RepeatAsync(call, caller)))];
    }

    public static IEnumerable<byte[]> Keys => Enumerable.Range(0, Count).Select(KeyOf);

    public override string ToString() => $"calls of the writers, the former command and the auditor: {string.Join(", ", _calls)}";

    /// <summary>Waits until each caller has had two more answers. So one of its calls began after now.</summary>
    public void WaitForEach()
    {
        int[] targets = [.. _calls.Select(count => count + 2)];
        Eventually.Holds(
            () => _calls.Zip(targets).All(caller => caller.First >= caller.Second),
            isReached => isReached || _callers.Any(caller => caller.IsFaulted),
            Timeout,
            ToString
        );
        Assert.Empty(_callers.Select(caller => caller.Exception).OfType<Exception>());
    }

    /// <summary>Stops the callers, and checks that each acknowledged transfer counts once.</summary>
    public async Task StopAndVerifyAsync()
    {
        _isStopped = true;
        await Task.WhenAll(_callers);
        Assert.Equal(_balances, await ReadAllAsync());
    }

    private static string NameOf(int account) => $"account/{account}";

    private static byte[] KeyOf(int account) => Encoding.UTF8.GetBytes(NameOf(account));

    private static Task SendWithCommandAsync(TestCluster cluster, FormerRelease release, int from, int to)
    {
        string transaction = $$"""
            { "then": [ { "increment": { "key": "{{NameOf(from)}}", "by": -1 } }, { "increment": { "key": "{{NameOf(to)}}" } } ] }
            """;
        cluster.RunBinary(release.Binary, Encoding.UTF8.GetBytes(transaction), "txn", "--timeout", "60").AssertSucceeded();
        return Task.CompletedTask;
    }

    private async Task SendWithClientAsync(int from, int to)
    {
        var transfer = new Command([], [Operation.Increment(KeyOf(from), -1), Operation.Increment(KeyOf(to))]);
        Assert.Equal(CommandStatus.Done, (await _client.ExecuteAsync(transfer)).Status);
    }

    private async Task RepeatAsync(Func<Task> call, int caller)
    {
        while (!_isStopped)
        {
            await call();
            Interlocked.Increment(ref _calls[caller]);
            await Task.Delay(WriteLoad.Light);
        }
    }

    private async Task TransferAsync(Func<int, int, Task> send)
    {
        int from = Random.Shared.Next(Count);
        int to = (from + Random.Shared.Next(1, Count)) % Count;
        await send(from, to);
        Interlocked.Decrement(ref _balances[from]);
        Interlocked.Increment(ref _balances[to]);
    }

    private async Task<long[]> ReadAllAsync()
    {
        CommandResult result = await _client.ExecuteAsync(new Command([], [.. Keys.Select(key => Operation.Get(key))]));
        return [.. result.Records.Select(record => record is null ? 0 : long.Parse(record.Text, CultureInfo.InvariantCulture))];
    }
}
