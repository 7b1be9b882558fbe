using System.Text;
using Lattice.Silo.HttpApi;
using Lattice.Silo.Records;

namespace Lattice.Fuzzing.Targets;

/// <summary>A transaction in JSON, for the HTTP API and <c>lattice txn</c>.</summary>
internal sealed class TransactionTarget : IFuzzTarget
{
    public IEnumerable<byte[]> Examples()
    {
        string[] bodies =
        [
            TransactionInput.Example,
            """{"compare":[{"keyBase64":"/w==","revision":"18446744073709551615"},{"key":"\ud83d\ude00","found":false}]}""",
            """{"then":[{"put":{"key":"a","valueBase64":"AA==","lease":"1f"}},{"increment":{"key":"b","by":"-3","ttl":60}}]}""",
            """{"compare":[{"key":"a","revision":7}],"else":[{"expire":{"key":"a","ttl":"1e2\u0068"}},{"delete":{"key":"b"}}]}""",
        ];
        return bodies.Select(Encoding.UTF8.GetBytes);
    }

    public bool Check(byte[] input) => Parsing.Accepts<FormatException>(() => Assert.NotEmpty(TransactionRoute.Parse(input).Keys));
}
