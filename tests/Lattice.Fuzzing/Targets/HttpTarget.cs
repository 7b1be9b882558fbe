using System.Buffers.Binary;
using System.Buffers.Text;
using System.IO.Hashing;
using System.Text;
using Lattice.Client;
using Lattice.Silo.HttpApi;

namespace Lattice.Fuzzing.Targets;

/// <summary>A request to the HTTP API, in three lines: its target, its If-Match, and the content of its Last-Event-ID.</summary>
internal sealed class HttpTarget : IFuzzTarget
{
    private const string Records = "/v1/records/";

    public IEnumerable<byte[]> Examples()
    {
        string[] requests =
        [
            "/v1/records/a%2F..//b%FF%20c?ttl=1.5h\n\"12\"",
            "/v1/records/YQD_-w==?encoding=base64&ttl=90\n*",
            "http://localhost:8101/v1/records?prefix=a+b%00&limit=3\nW/\"7\"",
            // Version 1, a cluster, and no cursor.
            "/v1/watch?prefix=\n5\n\u0001cluster1",
        ];
        return requests.Select(Encoding.Latin1.GetBytes);
    }

    public bool Check(byte[] input) =>
        Parsing.Accepts<FormatException>(() =>
        {
            string[] lines = Encoding.Latin1.GetString(input).Split('\n', 3);
            byte[] key = CheckTarget(RequestTarget.Parse(lines[0]));
            Assert.InRange(Preconditions.OfWrite(key, lines.ElementAtOrDefault(1), ifNoneMatch: null).Length, 0, 1);
            if (lines.Length == 3)
            {
                CheckPosition(Encoding.Latin1.GetBytes(lines[2]));
            }
        });

    /// <summary>Both ways to write a key have to name the same bytes.</summary>
    private static byte[] CheckTarget(RequestTarget target)
    {
        if (target.Query.TryGetValue("ttl", out string? ttl))
        {
            Assert.InRange(Parameters.ParseTimeToLive(ttl, maxDays: 365), TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(365));
        }

        string text = target.Path.StartsWith(Records, StringComparison.Ordinal)
            ? target.Path[Records.Length..]
            : target.Query.GetValueOrDefault("prefix", "");
        byte[] key = RequestTarget.Decode(text, target.Query.GetValueOrDefault("encoding"));
        Assert.Equal(key, RequestTarget.Decode(string.Concat(key.Select(value => $"%{value:X2}")), encoding: null));
        Assert.Equal(key, RequestTarget.Decode(Base64Url.EncodeToString(key), "base64"));
        return key;
    }

    /// <summary>Adds the checksum, so that changes reach the parser behind it.</summary>
    private static void CheckPosition(byte[] content)
    {
        byte[] checksum = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, Crc32.HashToUInt32(content));
        string position = WatchRoute.ParsePosition(Base64Url.EncodeToString([.. content, .. checksum]))!.ToString();
        Assert.Equal(position, WatchToken.Parse(position).ToString());
    }
}
