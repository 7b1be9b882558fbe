using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Bench.Overload;

/// <summary>One kind of request, on a cluster with two groups.</summary>
/// <param name="Name">For the command line and the table.</param>
/// <param name="Callers">With this many, the cluster reaches its capacity.</param>
/// <param name="SendAsync">Makes one request.</param>
internal sealed record FloodWork(string Name, int Callers, Func<IFloodClient, Task<Verdict>> SendAsync)
{
    private const string Catalog = "catalog/";
    private const int PageRecords = 1000;
    private const int Keys = 10_000;

    private static readonly string SmallValue = new('x', 256);

    // At the bootstrap, each of two groups gets one half of the slots.
    private static readonly string[] LowAccounts = AccountsIn(lowerHalf: true);
    private static readonly string[] HighAccounts = AccountsIn(lowerHalf: false);

    public static FloodWork[] All { get; } =
    [
        new("writes", 4000, client => client.PutAsync($"key/{Random.Shared.Next(Keys)}", SmallValue)),
        new("pages", 12, client => client.ListAsync(Catalog, PageRecords)),
        new("transfers", 512, client => client.TransferAsync(Pick(LowAccounts), Pick(HighAccounts))),
    ];

    /// <summary>Writes a page of 1 MB, and the record of the light caller.</summary>
    public static Task FillAsync(ILatticeClient client) =>
        Task.WhenAll(
            Enumerable
                .Range(0, PageRecords)
                .Select(number => client.PutAsync($"{Catalog}{number:000}", new string('x', 1000)))
                .Append(client.PutAsync(LightCaller.Key, "x"))
        );

    private static string Pick(string[] accounts) => accounts[Random.Shared.Next(accounts.Length)];

    private static string[] AccountsIn(bool lowerHalf) =>
        [
            .. Enumerable
                .Range(0, 10 * Keys)
                .Select(number => $"account/{number}")
                .Where(key => (SlotHash.SlotOf(Encoding.ASCII.GetBytes(key)) < SlotHash.Slots / 2) == lowerHalf),
        ];
}
