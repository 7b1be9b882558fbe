using System.Text;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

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
    [InlineData("", 1)]
    [InlineData(""","by":1250.0""", 1250)]
    [InlineData(""","by":-1.25e3""", -1250)]
    [InlineData(""","by":9007199254740993.0""", 9007199254740993)]
    public void An_increment_takes_any_form_of_a_whole_number(string field, long amount) =>
        Assert.Equal(amount, Assert.Single(Parse($$$"""{"then":[{"increment":{"key":"a"{{{field}}} }}]}""").Then).Delta);

    [Fact]
    public void A_time_to_live_may_be_a_whole_number_with_a_point() =>
        Assert.Equal(60_000UL, Assert.Single(Parse("""{"then":[{"expire":{"key":"a","ttl":60.0}}]}""").Then).TimeToLiveMs);

    [Fact]
    public void A_generated_client_may_send_null_for_the_fields_that_it_does_not_use()
    {
        const string Put = """{"key":"a","keyBase64":null,"value":"1","valueBase64":null,"ttl":null,"lease":null,"by":null}""";

        Assert.Equal(OperationKind.Put, Assert.Single(Parse($$"""{"compare":null,"then":[{"put":{{Put}},"get":null}]}""").Then).Kind);
    }

    [Theory]
    [InlineData("""{"then":[{"put":{"key":"a","value":"1","tll":5}}]}""", "$.then[0].put.tll")]
    [InlineData("{\n\"then\":[{\"get\":{\"key\":5}}]}", "Line 2")]
    [InlineData("""{"then":[{"put":{"key":"a","value":"1"},"put":{"key":"b","value":"1"}}]}""", "no field twice")]
    [InlineData("""{"compare":[{"key":"a","found":true}],"compare":[],"then":[{"get":{"key":"a"}}]}""", "no field twice")]
    [InlineData("", "Write it as")]
    [InlineData("{}", "Write it as")]
    [InlineData("""{"then":[null]}""", "Write it as")]
    [InlineData("""{"else":[{"get":{"key":"a"}},{"increment":{"key":"a","by":null}}]}""", "$.else[1]: 'increment.by' is null")]
    [InlineData("""{"then":[{"increment":{"key":"a","by":1250.5}}]}""", "$.then[0].increment.by")]
    [InlineData("""{"then":[{"increment":{"key":"a","by":1e-40}}]}""", "$.then[0].increment.by")]
    [InlineData("""{"then":[{"increment":{"key":"a","by":true}}]}""", "$.then[0].increment.by")]
    [InlineData("""{"then":[{"put":{"key":"a","value":null}}]}""", "$.then[0]: 'value' is missing or null")]
    [InlineData("""{"then":[{"delete":{"key":null}}]}""", "$.then[0]: 'key' is missing or null")]
    [InlineData("""{"compare":[{"key":"a","revision":null}]}""", "$.compare[0]")]
    [InlineData("""{"compare":[{"key":"a","revision":0}]}""", "\"found\":false")]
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
