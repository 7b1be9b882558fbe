using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Orleans.Tests.Indexes;

public sealed class IndexBindingTests
{
    private static readonly IndexDefinition Code = IndexDefinition.Of<Order>("code", order => order.Code, unique: true);

    private readonly SiloWarnings _warnings = new(NullLogger<SiloWarnings>.Instance);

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
    public void A_new_unique_index_covers_the_states_of_an_absent_grain_class()
    {
        DeclaredState[] known = [new("orders", "order", "absent", typeof(Order).FullName), new("orders", "order", "other", "Other")];

        IndexLayout index = Assert.Single(new IndexBinding([], [IndexOf("orders", KindOf("orders", "a"))], known).Indexes);

        Assert.Equal(["order/a", "order/absent"], index.Kinds);
    }

    [Fact]
    public void A_state_of_a_derived_class_that_no_class_declares_is_not_written()
    {
        var index = new StateIndex(IndexDefinition.Of<object>("any", _ => 1, unique: true), "orders", StatesOf([]), () => []);
        var uncovered = new UncoveredStates([index], _warnings);

        Exception refused = Assert.Throws<InvalidOperationException>(() =>
            uncovered.CheckWrite(new StateId("order", GrainId.Create("a", "1")), typeof(Order))
        );

        Assert.Contains("the grain type a, which have the class Order", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_that_no_class_declares_is_reported_when_it_is_read()
    {
        var uncovered = new UncoveredStates([IndexOf("orders", KindOf("orders", "a"))], _warnings);

        uncovered.CheckRead(new StateId("order", GrainId.Create("a", "1")), typeof(Order));
        uncovered.CheckRead(new StateId("order", GrainId.Create("b", "1")), typeof(Cart));
        uncovered.CheckRead(new StateId("order", GrainId.Create("c", "1")), typeof(Order));

        Assert.Contains("cannot cover the states of the grain type c,", Assert.Single(_warnings.Texts!), StringComparison.Ordinal);
    }

    private static StateKind KindOf(string storage, string grain) =>
        new(storage, "order", typeof(Order), GrainType.Create(grain), typeof(Grain));

    private static StateRecords StatesOf(StateKind[] kinds) => new("shop", connect: null!, serializer: null!, new Lazy<StateKind[]>(kinds));

    private static StateIndex IndexOf(string storage, params StateKind[] kinds) =>
        new(Code, storage, StatesOf(Array.FindAll(kinds, kind => kind.Storage == storage)), () => kinds);

    private static IndexLayout[] Bind(IndexLayout[] stored, string storage, params StateKind[] kinds) =>
        [.. new IndexBinding(stored, [IndexOf(storage, kinds)], states: []).Indexes];
}
