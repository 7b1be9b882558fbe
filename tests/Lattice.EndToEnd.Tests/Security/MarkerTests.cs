using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Runtime.Versioning;
using System.Text;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>
/// Stores a marker in a key and in a value, and uses all that writes or sends something. The folders exist before, and every user can
/// enter them.
/// </summary>
[Full(Part.Security)]
[SupportedOSPlatform("linux")]
public sealed class MarkerTests : IDisposable
{
    private const int Diverged = 3;
    private const int NotPermitted = 77;

    private readonly Marker _key = new();
    private readonly Marker _value = new();
    private readonly TestFolder _shared = new();
    private readonly SecurityFiles _files = new();
    private readonly ConcurrentQueue<(string Path, byte[] Body)> _sent = new();

    // It stands for a collector, a language model and a webhook.
    private readonly HttpSink _outside;
    private readonly List<(string Place, byte[] Content)> _exposed = [];
    private readonly TestCluster _cluster;

    public MarkerTests()
    {
        _outside = new HttpSink((path, body) => _sent.Enqueue((path, body)));
        _cluster = new TestCluster(
            extra: $"""
            {_files.Tokens}
            {Settings(CreateOpenFolder(_shared.File("archive")), WriteKey(_files.PathOf("archive.key")))}
            interval_seconds = 1
            [verification]
            allow_drills = true
            [telemetry]
            otlp_endpoint = "{_outside.Address}"
            otlp_protocol = "http/protobuf"
            trace_one_in = 1
            [ai]
            provider = "ollama"
            model = "any"
            endpoint = "{_outside.Address}"
            """,
            shards: 1
        );
    }

    private string Key => $"customer/{_key.Text}";

    public void Dispose()
    {
        _cluster.Dispose();
        _outside.Dispose();
        _files.Dispose();
        _shared.Dispose();
    }

    [Fact]
    public async Task No_key_and_no_value_is_in_a_file_that_others_can_read_or_in_a_log_a_metric_a_trace_or_an_upload()
    {
        Start();
        StoreAndBeRefused();
        BackUpAndExport();
        await DivergeAsync();
        RunTimers();
        RestoreAsTheManualSays();
        await CollectFromNodesAsync();
        CollectFilesAndRequests();

        Assert.Empty(_exposed.Where(found => _key.IsIn(found.Content) || _value.IsIn(found.Content)).Select(found => found.Place));
    }

    private static string CreateOpenFolder(string path)
    {
        ProcessResult.OfTool("install", "-d", "-m", "755", path).AssertSucceeded();
        return path;
    }

    private static IEnumerable<FileInfo> FilesThatOthersCanRead(DirectoryInfo folder) =>
        folder
            .EnumerateFiles()
            .Where(file => file.LinkTarget is null && file.UnixFileMode.HasFlag(UnixFileMode.OtherRead))
            .Concat(
                folder
                    .EnumerateDirectories()
                    .Where(below => below.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                    .SelectMany(FilesThatOthersCanRead)
            );

    private void Start()
    {
        _cluster.Nodes.ToList().ForEach(node => CreateOpenFolder(_cluster.DataOf(node)));
        CreateOpenFolder(_shared.File("backups", "weekly"));
        _cluster.Variables["TMPDIR"] = CreateOpenFolder(_shared.File("tmp"));
        _cluster.Variables["no_proxy"] = "127.0.0.1";
        _files.CreateOperatorToken(_cluster);
        _cluster.StartAll();
        _cluster.WaitUntilHealthy();
    }

    private void StoreAndBeRefused()
    {
        _cluster.Succeed("put", Key, _value.Text);
        File.WriteAllText(_files.PathOf("shop.token"), _cluster.Succeed("token", "create", "shop", "--allow", "write:shop/"));
        ProcessResult refused = _cluster.Run("put", Key, _value.Text, "--token-file", _files.PathOf("shop.token"));
        Assert.True(refused.ExitCode == NotPermitted && _key.IsIn(refused.Errors), refused.ToString());
        _cluster.WaitForArchive(DateTimeOffset.UtcNow);
    }

    private void BackUpAndExport()
    {
        // An operator copies these to other machines.
        _cluster.Succeed("backup", $"{Diverged}", _shared.File("node.tar.gz"));
        _cluster.Succeed("archive", "export", _shared.File("moment.tar.gz"), "--at", "latest");
        ExposeFiles(new DirectoryInfo(_shared.Path).EnumerateFiles());

        _cluster.Succeed("backup", "--cluster", _shared.File("plain.tar.gz"), "--unencrypted");
        Assert.True(_value.IsIn(File.ReadAllBytes(_shared.File("plain.tar.gz"))));
    }

    private async Task DivergeAsync()
    {
        // Moves the record from the log into the files of the state.
        _cluster.Succeed("admin", "compact-log", $"{Diverged}", "1");
        _cluster.Succeed("admin", "drill", $"{Diverged}", "disk");
        _cluster.Run("admin", "verify", $"{Diverged}");
        Assert.True(_cluster[Diverged].WaitForExit(Deadline), _cluster.Logs());
        Expose("the log of the diverged node", _cluster[Diverged].Output);

        // The report is for the maintainers too, and only the operator learns the key from it.
        string report = Path.Combine(_cluster.DataOf(Diverged), "divergence-report.json");
        Assert.False(_value.IsIn(await File.ReadAllTextAsync(report)));
        Assert.Contains(Key, _cluster.Succeed("admin", "analyze", report), StringComparison.Ordinal);
        ExposeFiles(FilesThatOthersCanRead(new DirectoryInfo(_cluster.DataOf(Diverged))));
    }

    private void RunTimers()
    {
        string tools = Directory.CreateDirectory(_files.PathOf("tools")).FullName;
        string bucket = Directory.CreateDirectory(_files.PathOf("bucket")).FullName;
        File.CreateSymbolicLink(Path.Combine(tools, "lattice"), LatticeBinary.Path);
        File.WriteAllText(Path.Combine(tools, "aws"), $"#!/bin/sh\ncp \"$3\" {bucket}\n");
        File.SetUnixFileMode(Path.Combine(tools, "aws"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        _cluster.Variables["PATH"] = $"{tools}:{Environment.GetEnvironmentVariable("PATH")}";

        RunScript("health-check.sh", "--webhook", $"{_outside.Address}/alarm", "--state", _shared.File("health"), "--retries", "1");
        RunScript("weekly-maintenance.sh", "--backups", _shared.File("backups"), "--bucket", "s3://backups", "1").AssertSucceeded();
        Expose("archive verify", _cluster.Succeed("archive", "verify", "--scratch", _shared.File("tmp")));
        ExposeFiles([Assert.Single(new DirectoryInfo(bucket).GetFiles())]);
    }

    private ProcessResult RunScript(string name, params string[] arguments)
    {
        ProcessResult result = _cluster.RunBinary("bash", [], [Path.Combine(Repository.Root, "deploy", "scripts", name), .. arguments]);
        Expose(name, result.ToString());
        return result;
    }

    private void RestoreAsTheManualSays()
    {
        _cluster.Succeed("restore", $"{Diverged}", _shared.File("node.tar.gz"));
        _cluster.Start(Diverged);
        _cluster.WaitUntilHealthy(Deadline);
        Assert.Contains(_value.Text, _cluster.Succeed("get", Key), StringComparison.Ordinal);
    }

    private async Task CollectFromNodesAsync()
    {
        foreach (string command in (string[])["status --verbose", "admin incidents", "admin audit", "admin trace all"])
        {
            Expose(command, _cluster.Succeed(command.Split(' ')));
        }

        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Bearer",
            await File.ReadAllTextAsync(_files.OperatorTokenFile)
        );
        string page = Eventually.Holds(
            () => http.GetStringAsync(new Uri($"{_cluster.PageOf(1)}api/cluster")).GetAwaiter().GetResult(),
            json => json.Contains("disk-corruption", StringComparison.Ordinal),
            Deadline
        );
        Expose("the status page", page);
        foreach (int node in _cluster.Nodes)
        {
            Expose($"the metrics of node {node}", await _cluster.MetricsOfAsync(node));

            // A node sends its remaining telemetry when it stops.
            _cluster[node].Terminate();
            Expose($"the log of node {node}", _cluster[node].Output);
        }
    }

    private void CollectFilesAndRequests()
    {
        ExposeFiles(FilesThatOthersCanRead(new DirectoryInfo(_cluster.Root)));
        ExposeFiles(FilesThatOthersCanRead(new DirectoryInfo(_shared.Path)));
        ExposeFiles(new DirectoryInfo(_shared.File("archive")).EnumerateFiles("*", SearchOption.AllDirectories));
        Assert.Equal(
            ["/alarm", "/api/chat", "/v1/logs", "/v1/metrics", "/v1/traces"],
            _sent.Select(request => request.Path).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
            StringComparer.Ordinal
        );
        _exposed.AddRange(_sent);
    }

    private void Expose(string place, string text) => _exposed.Add((place, Encoding.UTF8.GetBytes(text)));

    private void ExposeFiles(IEnumerable<FileInfo> files) =>
        _exposed.AddRange(files.Select(file => (file.FullName, File.ReadAllBytes(file.FullName))));
}
