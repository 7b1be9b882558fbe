using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Lattice.Protocol.Applications;

namespace Lattice.Orleans.Tests.Indexes;

public sealed class IndexBindingTests
{
    private static readonly IndexDefinition Code = IndexDefinition.Of<Order>("code", order => order.Code, unique: true);

    [Fact]
    public void A_renamed_storage_keeps_its_index()
    {
        IndexLayout[] stored = Bind([], "old", KindOf("old", "a"));

        Assert.Equal("unique-indexes/old/Order/code/", Assert.Single(Bind(stored, "new", KindOf("new", "a"))).Id);
    }

    [Fact]
    public void States_that_move_to_two_storages_get_an_index_in_each()
    {
        IndexLayout[] stored = Bind([], "first", KindOf("first", "a"), KindOf("first", "b"));
        StateKind[] apart = [KindOf("first", "a"), KindOf("second", "b")];

        stored = Bind(Bind(stored, "first", apart), "second", apart);

        Assert.Equal(["order/a order/b", "order/a", "order/b"], stored.Select(index => string.Join(' ', index.Kinds)));
        Assert.Equal(stored, Bind(stored, "first", apart));
    }

    [Fact]
    public void States_of_a_derived_class_are_reported()
    {
        using var log = new RecordedLog();
        var index = new StateIndex(IndexDefinition.Of<object>("any", _ => 1, unique: true), "orders", StatesOf([]), () => []);

        UncoveredStates.Report("orders", [index], [typeof(OrderGrain)], log.CreateLogger(""));

        Assert.Contains("OrderGrain, which have the class Order", Assert.Single(log.Entries), StringComparison.Ordinal);
    }

    private static StateKind KindOf(string storage, string grain) =>
        new(storage, "order", typeof(Order), GrainType.Create(grain), typeof(Grain));

    private static StateRecords StatesOf(StateKind[] kinds) => new("shop", connect: null!, serializer: null!, new Lazy<StateKind[]>(kinds));

    private static IndexLayout[] Bind(IndexLayout[] stored, string storage, params StateKind[] kinds)
    {
        var index = new StateIndex(Code, storage, StatesOf(Array.FindAll(kinds, kind => kind.Storage == storage)), () => kinds);
        return [.. new IndexBinding(stored, [index]).Indexes];
    }
}
