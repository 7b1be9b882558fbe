using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary><c>lattice grains</c>, on records in the format that Orleans applications store.</summary>
[Full(Part.Commands)]
public sealed class GrainsCommandTests
{
    private const string Id = "0123456789abcdef";

    [Fact]
    public async Task States_are_grouped_listed_and_shown_among_other_records()
    {
        using var cluster = new TestCluster(nodes: 1, shards: 2);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        string[] others =
        [
            "plain",
            "shop",
            "shop/",
            "shop/reminders/1",
            "shop/state",
            "shop/state-parts/x",
            "shop/state/hash",
            "shop/streams/1",
            "shop0",
        ];
        await Task.WhenAll(others.Concat(Enumerable.Range(0, 120).Select(n => $"flat{n}")).Select(key => client.PutAsync(key, "")));
        await Task.WhenAll(Enumerable.Range(0, 120).Select(n => client.PutAsync($"a%2Fb/state/state/user/{n}", $"{n}\n1+0 {Id}")));
        await client.PutAsync("shop/state/items/cart/cleared", $"1+0 {Id}");
        await client.PutAsync("shop/state/items/cart/ä/\tb", $"first \n1+1 {Id}", TimeSpan.FromHours(1));
        await client.PutAsync("shop/state-parts/{shop/state/items/cart/ä/\tb}/1", $"second\n1+1 {Id}");
        byte[] packed = new byte[100];
        Assert.True(BrotliEncoder.TryCompress("packed"u8, packed, out int length));
        await client.PutAsync(
            "shop/state/note/cart/ä/\tb"u8.ToArray(),
            (byte[])[.. packed[..length], .. Encoding.ASCII.GetBytes($"\n2+0 {Id}")]
        );

        Assert.Equal("a/b\tstate\tuser\t120\nshop\titems\tcart\t2\nshop\tnote\tcart\t1\n", Run("list"));
        Assert.Equal("cart/ä/\\tb\titems\ncart/ä/\\tb\tnote\n", Run("list", "shop", "cart"));
        Assert.Equal("7", Run("show", "a/b", "user/7"));
        Assert.Equal("packed", Run("show", "shop", "cart/ä/\tb", "--state", "note"));
        JsonElement whole = JsonElement.Parse(Run("show", "shop", "cart/ä/\tb", "--state", "items", "--json"));
        Assert.Equal("first second", whole.GetProperty("value").GetString());
        Assert.True(whole.GetProperty("expires").GetDateTimeOffset() > DateTimeOffset.UtcNow);
        string[][] wrong =
        [
            ["show", "shop", "cart/ä/\tb"],
            ["show", "shop", "cart"],
            ["show", "shop", "cart/cleared"],
            ["list", "none"],
        ];
        Assert.Equal([64, 64, 1, 1], wrong.Select(arguments => cluster.Run(["grains", .. arguments]).ExitCode));

        string Run(params string[] arguments)
        {
            ProcessResult result = cluster.Run(["grains", .. arguments]);
            result.AssertSucceeded();
            return result.Output;
        }
    }
}
