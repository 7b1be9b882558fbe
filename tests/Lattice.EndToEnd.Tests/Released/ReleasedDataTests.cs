using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>Data and JSON output of a released version (<c>make.sh</c>) must work with this one.</summary>
public sealed class ReleasedDataTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Released");

    [Theory]
    [InlineData("0.1.0")]
    public void Data_and_backups_of_a_release_can_be_opened_and_restored(string version)
    {
        using var cluster = new TestCluster(name: "released");
        string data = Path.GetDirectoryName(cluster.DataOf(1))!;
        using (var packed = new GZipStream(File.OpenRead(Path.Combine(Folder, $"{version}.tar.gz")), CompressionMode.Decompress))
        {
            Directory.CreateDirectory(data);
            TarFile.ExtractToDirectory(packed, data, overwriteFiles: false);
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();
        AssertHolds(cluster, version);
        AssertPrintsAllOf(cluster, version);
        cluster.Run("put", "text", "another value").AssertSucceeded();

        foreach (int node in cluster.Nodes)
        {
            cluster[node].Terminate();
        }

        foreach (int node in cluster.Nodes)
        {
            cluster.Run("restore", $"{node}", Path.Combine(data, "backup"), "--force").AssertSucceeded();
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();
        AssertHolds(cluster, version);
    }

    private static void AssertHolds(TestCluster cluster, string version)
    {
        ProcessResult scan = cluster.Run("scan", "", "--json");
        scan.AssertSucceeded();
        Dictionary<string, JsonElement> held = Parse(scan.Output);
        Dictionary<string, JsonElement> written = Parse(File.ReadAllText(Path.Combine(Folder, $"{version}.jsonl")));
        Assert.Equal(written.Keys.Order(StringComparer.Ordinal), held.Keys.Order(StringComparer.Ordinal));
        foreach ((string key, JsonElement record) in written)
        {
            Assert.All(record.EnumerateObject(), field =>
                Assert.Equal(field.Value.GetRawText(), held[key].GetProperty(field.Name).GetRawText())
            );
        }
    }

    /// <summary>Every field of the released JSON output must still exist.</summary>
    private static void AssertPrintsAllOf(TestCluster cluster, string version)
    {
        foreach (string[] line in File.ReadLines(Path.Combine(Folder, $"{version}-json.txt")).Select(l => l.Split('\t')))
        {
            string command = line[0];
            string Differences()
            {
                ProcessResult result = cluster.Run([.. command.Split(' '), "--json"]);
                return result.ExitCode == 0
                    ? string.Join('\n', Compare(JsonElement.Parse(line[1]), JsonElement.Parse(result.Output), command))
                    : result.ToString();
            }

            if (command is "status" or "admin incidents" || command.StartsWith("admin trace", StringComparison.Ordinal))
            {
                // A group has no age of its agreement before the first one, and an event of a whole node has no group. A write leads to
                // both an agreement and an event of a group. While leaders move after the start, these commands can also fail.
                Eventually.Holds(
                    () =>
                    {
                        cluster.Run("put", "text", "another value").AssertSucceeded();
                        return Differences();
                    },
                    differences => differences.Length == 0,
                    TimeSpan.FromSeconds(60)
                );
            }
            else
            {
                Assert.Equal("", Differences());
            }
        }
    }

    /// <summary>Describes what the released output has and the present one lacks. Of lists, the first elements are compared.</summary>
    private static IEnumerable<string> Compare(JsonElement known, JsonElement printed, string where) =>
        (known.ValueKind, printed.ValueKind) switch
        {
            (JsonValueKind.True or JsonValueKind.False, JsonValueKind.True or JsonValueKind.False) => [],
            var (was, now) when was != now => [$"{where} is {now} and was {was}."],
            (JsonValueKind.Object, _) => known
                .EnumerateObject()
                .SelectMany(field =>
                    printed.TryGetProperty(field.Name, out JsonElement value)
                        ? Compare(field.Value, value, $"{where}.{field.Name}")
                        : [$"{where} has no '{field.Name}'."]
                ),
            (JsonValueKind.Array, _) when known.GetArrayLength() > 0 => printed.GetArrayLength() > 0
                ? Compare(known[0], printed[0], $"{where}[0]")
                : [$"{where} is empty."],
            _ => [],
        };

    private static Dictionary<string, JsonElement> Parse(string lines) =>
        lines
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line))
            .ToDictionary(record => record.GetProperty("key").GetString()!, StringComparer.Ordinal);
}
