using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests;

/// <summary>Export, import and removal by prefix need one command each.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Commands)]
public sealed class BulkTests(OneNode shared)
{
    private readonly TestCluster _cluster = shared.Cluster;

    [Fact]
    public void An_export_can_be_imported_with_the_same_records()
    {
        string records =
            string.Concat(Enumerable.Range(0, 3000).Select(i => $$"""{"key":"export/{{i:0000}}","value":"{{i}}\n\"=1+1\""}""" + "\n"))
            + """{"keyBase64":"ZXhwb3J0L/8A","valueBase64":"/wA="}"""
            + "\n"
            + """{"key":"export/expires","value":"","expires":"2099-12-31T12:30:30+00:00"}""";
        _cluster.RunWithInput(Encoding.UTF8.GetBytes(records), "import", "-").AssertSucceeded();
        string exported = _cluster.Run("scan", "export/", "--json").Output;
        Assert.Equal(3002, exported.Count(c => c == '\n'));
        _cluster.Run("delete", "export/0007").AssertSucceeded();
        _cluster.Run("put", "export/0008", "changed").AssertSucceeded();

        _cluster.RunWithInput(Encoding.UTF8.GetBytes(exported), "import", "-").AssertSucceeded();

        Assert.Equal(Comparable(exported), Comparable(_cluster.Run("scan", "export/", "--json").Output));
    }

    [Fact]
    public void A_refused_record_is_reported_with_the_command_that_continues_after_it()
    {
        string file = Path.Combine(_cluster.Root, "records.csv");
        File.WriteAllText(file, $"key;value\r\nbad/1;1\r\nbad/{new string('x', 2000)};2\r\nbad/3;3\r\n");

        ProcessResult refused = _cluster.Run("import", file);

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains($"{file}:3: ", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("max_key_bytes", refused.Errors, StringComparison.Ordinal);
        string next = refused.Errors[(refused.Errors.LastIndexOf("lattice ", StringComparison.Ordinal) + "lattice ".Length)..];
        File.WriteAllText(file, "key;value\r\nbad/1;other\r\nbad/2;2\r\nbad/3;3\r\n");
        _cluster.Run(next.Trim().Split(' ')).AssertSucceeded();
        Assert.Equal("bad/1\t1\nbad/2\t2\nbad/3\t3\n", _cluster.Run("scan", "bad/").Output);
    }

    [Fact]
    public void The_records_of_a_prefix_are_counted_and_removed_after_a_confirmation()
    {
        string records = string.Concat(Enumerable.Range(0, 3000).Select(i => $"gone/{i},\n")) + "gone,\ngonf,\n";
        _cluster.RunWithInput(Encoding.UTF8.GetBytes("key,value\n" + records), "import", "-").AssertSucceeded();
        Assert.Equal("3000\n", _cluster.Run("count", "gone/").Output);

        ProcessResult asked = _cluster.RunWithInput("no\n"u8.ToArray(), "delete", "--prefix", "gone/");
        Assert.Equal(1, asked.ExitCode);
        Assert.Contains("3000 records", asked.Errors, StringComparison.Ordinal);
        Assert.Equal("3002\n", _cluster.Run("count", "gon").Output);

        Assert.Equal("deleted 3000 records\n", _cluster.RunWithInput("yes\n"u8.ToArray(), "delete", "--prefix", "gone/").Output);
        Assert.Equal("gone\ngonf\n", _cluster.Run("scan", "gon", "--keys-only").Output);
        Assert.Equal(1, _cluster.Run("delete", "--prefix", "gone/", "--yes").ExitCode);
    }

    [Fact]
    public void A_transaction_executes_one_of_its_branches()
    {
        const string move = """
            {
              "compare": [{ "key": "{t}/from", "value": "5" }, { "key": "{t}/to", "found": false }],
              "then": [{ "put": { "key": "{t}/to", "value": "5", "ttl": "1h" } }, { "delete": { "key": "{t}/from" } }],
              "else": [{ "get": { "key": "{t}/to" } }, { "put": { "key": "{t}/tried", "value": "yes" } }]
            }
            """;
        _cluster.Run("put", "{t}/from", "5").AssertSucceeded();

        _cluster.RunWithInput(Encoding.UTF8.GetBytes(move), "txn").AssertSucceeded();
        Assert.Equal("{t}/to\t5\n", _cluster.Run("scan", "{t}/").Output);

        ProcessResult repeated = _cluster.RunWithInput(Encoding.UTF8.GetBytes(move), "txn", "--json");
        Assert.Equal(1, repeated.ExitCode);
        using JsonDocument report = JsonDocument.Parse(repeated.Output);
        Assert.False(report.RootElement.GetProperty("succeeded").GetBoolean());
        Assert.Equal(
            [false, false],
            report.RootElement.GetProperty("compare").EnumerateArray().Select(c => c.GetProperty("succeeded").GetBoolean())
        );
        Assert.Equal("5", report.RootElement.GetProperty("results")[0].GetProperty("value").GetString());
        Assert.Equal("{t}/to\t5\n{t}/tried\tyes\n", _cluster.Run("scan", "{t}/").Output);
    }

    [Fact]
    public void The_records_of_a_prefix_can_be_restored_from_a_backup_while_the_cluster_runs()
    {
        _cluster.RunWithInput("key,value\nkept/1,1\nkept/2,2\nother/1,1\n"u8.ToArray(), "import", "-").AssertSucceeded();
        string backup = Path.Combine(_cluster.Root, "backup.tar.gz");
        _cluster.Run("backup", "1", backup).AssertSucceeded();
        Assert.Equal(
            _cluster.Run("scan", "kept/", "--json").Output,
            Sorted(_cluster.Run("backup", "list", backup, "kept/", "--json").Output)
        );

        _cluster.RunWithInput("key,value\nkept/1,changed\nkept/3,new\nother/1,changed\n"u8.ToArray(), "import", "-").AssertSucceeded();
        _cluster.Run("delete", "kept/2").AssertSucceeded();
        _cluster.Run("restore", "prefix", "kept/", backup, "--yes").AssertSucceeded();

        Assert.Equal("kept/1\t1\nkept/2\t2\nkept/3\tnew\n", _cluster.Run("scan", "kept/").Output);
        Assert.Equal("changed", _cluster.Run("get", "other/1").Output);
    }

    [Fact]
    public void No_way_into_a_cluster_makes_a_leased_record_permanent()
    {
        string lease = _cluster.Succeed("lease", "grant", "1h").Trim();
        _cluster.Succeed("put", "leased/address", "10.0.1.21", "--lease", lease);
        _cluster.Succeed("put", "leased/plain", "1");
        string backup = Path.Combine(_cluster.Root, "leased.tar.gz");
        _cluster.Succeed("backup", "1", backup);
        string[] exports =
        [
            _cluster.Succeed("scan", "leased/", "--json"),
            _cluster.Succeed("scan", "leased/", "--json", "--limit", "2"),
            _cluster.Succeed("backup", "list", backup, "leased/", "--json"),
        ];
        _cluster.Succeed("lease", "revoke", lease);

        foreach (string export in exports)
        {
            ProcessResult imported = _cluster.RunWithInput(Encoding.UTF8.GetBytes(export), "import", "-");
            Assert.StartsWith("1 record imported, 1 with a lease and skipped", imported.Output, StringComparison.Ordinal);
        }

        string restored = _cluster.Succeed("restore", "prefix", "leased/", backup, "--yes", "--json");
        Assert.Equal(1, JsonElement.Parse(restored).GetProperty("leased").GetInt32());
        Assert.Equal("leased/plain\t1\n", _cluster.Succeed("scan", "leased/"));
    }

    /// <summary>A backup contains one group after another.</summary>
    private static string Sorted(string lines) =>
        string.Concat(lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal).Select(l => l + "\n"));

    /// <summary>Without revisions, which are new, and the seconds of expiry times.</summary>
    private static string Comparable(string exported) =>
        Regex.Replace(exported, "\"revision\":[0-9]+,|(?<=T[0-9]{2}:[0-9]{2}:)[0-9.]+", "", RegexOptions.None, TimeSpan.FromSeconds(10));
}
