using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Transport;

namespace Lattice.Fuzzing.Targets;

/// <summary>The body of a request to etcd's JSON gateway. Each input is read as several types, which have all kinds of fields.</summary>
internal sealed class EtcdJsonTarget : IFuzzTarget
{
    public IEnumerable<byte[]> Examples()
    {
        string[] bodies =
        [
            """{"key":"YQ==","range_end":"Yg==","limit":"10","sort_order":"DESCEND","keysOnly":true}""",
            """
                {"compare":[{"key":"YQ==","result":"EQUAL","target":3,"value":"eA=="}],
                 "success":[{"request_put":{"key":"YQ==","lease":7}},{"requestTxn":{"failure":[{"request_range":{"key":"YQ=="}}]}}]}
                """,
            """{"create_request":{"key":"YQ==","filters":["NOPUT",1],"prev_kv":true}} {"cancel_request":{"watch_id":"1"}}""",
            """{"name":"shop","perm":{"permType":"READWRITE","key":"YQ=="},"password":"\u00e4","options":{"no_password":false}}""",
            """{"action":"GET","memberID":"18446744073709551615","alarm":null}""",
        ];
        return bodies.Select(Encoding.UTF8.GetBytes);
    }

    public bool Check(byte[] input) =>
        Accepts<RangeRequest>(input)
        & Accepts<TxnRequest>(input)
        & Accepts<WatchRequest>(input)
        & Accepts<RoleGrantRequest>(input)
        & Accepts<UserRequest>(input)
        & Accepts<AlarmRequest>(input);

    /// <summary>An accepted request has to survive its encoding as a protocol buffer, in which a node forwards it to the leader.</summary>
    private static bool Accepts<T>(byte[] input)
        where T : IMessage<T>, new() =>
        Parsing.Accepts<JsonException>(() =>
        {
            foreach (T request in ProtoJson.ReadAll<T>(input))
            {
                var forwarded = new T();
                forwarded.MergeFrom(request.ToByteArray());
                Assert.Equal(request, forwarded);
            }
        });
}
