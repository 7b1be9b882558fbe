using System.Text;
using Lattice.Cli.Export;
using Lattice.Client;

namespace Lattice.Cli.Tests;

/// <summary>The first letter of a key is its group.</summary>
public sealed class ChangeCutTests
{
    private readonly ChangeCut _cut = new(key => key.Span[0]);

    [Fact]
    public void The_rest_of_a_transaction_brings_the_earlier_changes_of_its_group_and_their_transactions()
    {
        _cut.Include(Put("a1", 20));

        Assert.Equal(["b1", "c1", "b2"], Take(Put("b1", 15), Put("c1", 15), Put("b2", 20), Put("b3", 21), Put("c2", 16)));
        Assert.Equal(["d1"], Take(Put("d1", 15), Put("a2", 22)));
        Assert.Empty(Take(Put("d2", 16)));
    }

    [Fact]
    public void An_expiry_completes_no_transaction()
    {
        _cut.Include(Put("a1", 20));

        Assert.Empty(Take(Put("b1", 19), Put("b2", 20) with { Kind = ChangeKind.Expired }));
    }

    private static Change Put(string key, ulong revision) => new(ChangeKind.Put, Encoding.UTF8.GetBytes(key), revision);

    private IEnumerable<string> Take(params Change[] round)
    {
        Array.ForEach(round, _cut.AddLater);
        return _cut.TakeMissing().Select(change => change.KeyText);
    }
}
