using System.Text;
using Lattice.Grains.Requests;
using Lattice.Node.Records;

namespace Lattice.Cli.Tests;

/// <summary>Parsing of transactions in JSON.</summary>
public sealed class TransactionInputTests
{
    [Fact]
    public void A_record_printed_by_get_can_be_used_as_a_condition()
    {
        Transaction transaction = Parse(
            """
            {
              "compare": [
                { "key": "a", "found": true, "revision": 3, "value": "x" },
                { "keyBase64": "/w==", "found": true },
                { "key": "c", "found": false }
              ]
            }
            """
        );

        Assert.Equal(
            [ConditionKind.ValueEquals, ConditionKind.RevisionEquals, ConditionKind.Exists, ConditionKind.Absent],
            transaction.Conditions.Select(c => c.Kind)
        );
        Assert.Equal(0xFF, transaction.Conditions[2].Key.Span[0]);
    }

    [Theory]
    [InlineData("""{"then":[{"put":{"key":"a","value":"1","tll":5}}]}""", "$.then[0].put.tll")]
    [InlineData("{\n\"then\":[{\"get\":{\"key\":5}}]}", "Line 2")]
    [InlineData("""{"then":[{"put":{"key":"a","value":"1"},"put":{"key":"b","value":"1"}}]}""", "no field twice")]
    [InlineData("""{"compare":[{"key":"a","found":true}],"compare":[],"then":[{"get":{"key":"a"}}]}""", "no field twice")]
    [InlineData("", "Write it as")]
    [InlineData("{}", "Write it as")]
    [InlineData("""{"then":[null]}""", "Write it as")]
    [InlineData("""{"compare":[{"key":"a"}]}""", "revision, value or found")]
    [InlineData("""{"compare":[{"key":"a","found":false,"revision":5}]}""", "Remove one")]
    [InlineData("""{"then":[{"put":{"key":"a"}}]}""", "valueBase64")]
    [InlineData("""{"then":[{"get":{"key":"a","value":"1"}}]}""", "An operation is one of")]
    [InlineData("""{"then":[{"put":{"key":"a","value":"1","ttl":"soon"}}]}""", "'soon'")]
    public void An_invalid_transaction_is_refused_with_the_reason(string text, string reason)
    {
        var refused = Assert.Throws<FormatException>(() => Parse(text));

        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    private static Transaction Parse(string text) => Transaction.Of(TransactionInput.Parse(Encoding.UTF8.GetBytes(text)));
}
