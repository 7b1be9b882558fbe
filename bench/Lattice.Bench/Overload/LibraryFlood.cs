using Lattice.Client;

namespace Lattice.Bench.Overload;

/// <summary>One .NET client with the default options.</summary>
internal sealed class LibraryFlood(LatticeClient client) : IFloodClient
{
    public string Name => "client";

    public int MaxOpenRequests => 1_000_000;

    public Task<Verdict> PutAsync(string key, string value) => JudgeAsync(client.PutAsync(key, value));

    public Task<Verdict> ListAsync(string prefix, int limit) => JudgeAsync(client.ScanPageAsync(prefix, limit));

    public Task<Verdict> TransferAsync(string from, string to) =>
        JudgeAsync(client.Transaction().Increment(from, -1).Increment(to).CommitAsync());

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private static async Task<Verdict> JudgeAsync(Task request)
    {
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return request.Exception?.InnerException switch
        {
            null => Verdict.Completed,
            LatticeOverloadedException => Verdict.Rejected,
            var failure => Failures.Note(failure.Message),
        };
    }
}
