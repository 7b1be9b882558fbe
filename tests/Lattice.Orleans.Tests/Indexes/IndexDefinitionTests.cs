using Lattice.Orleans.Indexes;

namespace Lattice.Orleans.Tests.Indexes;

public sealed class IndexDefinitionTests
{
    private static readonly HashSet<string> North = ["Oslo"];

    // The same name, as in a later version of the application.
    private static class Later
    {
        public static readonly HashSet<string> North = ["Oslo", "Riga"];
    }

    [Fact]
    public void Encoded_values_have_the_order_of_their_type()
    {
        AssertAscending(false, true);
        AssertAscending((DayOfWeek)(-1), DayOfWeek.Sunday, DayOfWeek.Friday);
        AssertAscending<int?>(int.MinValue, -1, 0, 9, 10);
        AssertAscending(decimal.MinValue, -10m, -9.99m, -1e-28m, 0m, 1e-28m, 0.1m, 9.99m, 10m, decimal.MaxValue);
        AssertAscending(double.NaN, double.NegativeInfinity, -2, -1.5, -double.Epsilon, 0, double.Epsilon, 2, double.PositiveInfinity);
        AssertAscending(DateOnly.MinValue, new DateOnly(999, 12, 31), new DateOnly(2026, 2, 1), DateOnly.MaxValue);
        AssertAscending(("", 9), ("a", -1), ("a", 10), ("a\0", 0), ("ab", 0));
    }

    [Fact]
    public void Equal_values_have_the_same_bytes()
    {
        Assert.Equal(Encode(1.5m), Encode(1.500m));
        Assert.Equal(Encode(0.0), Encode(double.NegativeZero));
        Assert.Equal(Convert.ToHexString(((IndexValue)7).Encode()!), Encode((short)7));
    }

    [Fact]
    public void A_type_without_an_order_is_rejected_in_the_declaration() =>
        Assert.Throws<NotSupportedException>(() => new GrainIndex<Order, (string, Uri?)>("link", order => (order.Note, null)));

    [Fact]
    public void Each_change_of_a_function_is_noticed()
    {
        string[] functions =
        [
            FunctionOf(order => order.Code),
            FunctionOf(order => order.Customer),
            FunctionOf(order => order.Note.ToUpperInvariant()),
            FunctionOf(order => order.Note.Trim()),
            FunctionOf(order => order.Note + "a"),
            FunctionOf(order => order.Note + "b"),
            FunctionOf(order => Half(order)),
            FunctionOf(order => Third(order)),
            FunctionOf(order => order.Note.Count(letter => letter == 'a')),
            FunctionOf(order => order.Note.Count(letter => letter == 'b')),
            FunctionOf(order => North.Contains(order.Note) ? 1 : 0),
            FunctionOf(order => Later.North.Contains(order.Note) ? 1 : 0),
            FunctionOf(order => Notes(order).First()),
            FunctionOf(order => Codes(order).First()),
            Above(1),
            Above(2),
            IndexDefinition.Of(new GrainIndex<Order, string>("any", order => order.Code) { IsDescending = true }).Function,
        ];

        Assert.Distinct(functions);

        static IEnumerable<string?> Notes(Order order)
        {
            yield return order.Note;
        }
        static IEnumerable<string?> Codes(Order order)
        {
            yield return order.Code;
        }
        static int Half(Order order) => order.Amount / 2;
        static int Third(Order order) => order.Amount / 3;
        static string Above(int limit) => FunctionOf(order => order.Amount > limit ? order.Code : null);
    }

    [Fact]
    public void A_function_stays_the_same_in_another_place_and_in_a_typed_index()
    {
        Assert.Equal(FunctionOf(order => order.Note.Count(c => c == 'a')), FunctionOf(other => other.Note.Count(c => c == 'a')));
        Assert.Equal(FunctionOf(order => order.Amount), IndexDefinition.Of(new GrainIndex<Order, int>("any", o => o.Amount)).Function);
        Assert.Equal(FunctionOf(order => order.Code), IndexDefinition.Of(new GrainIndex<Order, string>("any", o => o.Code)).Function);
    }

    [Fact]
    public void A_lookup_by_name_rejects_a_value_of_another_type()
    {
        IndexDefinition amounts = IndexDefinition.Of<Order>("amount", order => order.Amount, unique: false);
        IndexDefinition ids = IndexDefinition.Of<Order>("id", order => Guid.Parse(order.Note), unique: false);

        Assert.Matches(
            "'amount' of Order .* 'whole number'.* 'text'",
            Assert.Throws<ArgumentException>(() => amounts.Encode("42")).Message
        );
        Assert.Throws<ArgumentException>(() => amounts.Encode(DateTime.UnixEpoch));
        Assert.Throws<ArgumentException>(() => ids.Encode(Guid.Empty.ToString("N")));
        Assert.Equal(ids.Encode(Guid.Empty), ids.Encode(Guid.Empty.ToString()));
    }

    private static string FunctionOf(Func<Order, IndexValue> value) => IndexDefinition.Of("any", value, unique: false).Function;

    private static string Encode<T>(T value) => Convert.ToHexString(IndexEncoding.Of(typeof(T)).Encode(value)!);

    private static void AssertAscending<T>(params T[] values) =>
        Assert.Equal(values, values.Reverse().OrderBy(Encode, StringComparer.Ordinal));
}
