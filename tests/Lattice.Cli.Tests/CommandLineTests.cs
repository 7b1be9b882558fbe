using System.CommandLine;
using System.CommandLine.Parsing;
using Lattice.Cli.Cluster;
using Lattice.Cli.Commands;
using Lattice.Silo.Configuration;
using Lattice.Silo.Records;

namespace Lattice.Cli.Tests;

public sealed class CommandLineTests : IDisposable
{
    private readonly TestFolder _root = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task A_generated_file_is_valid()
    {
        string file = Path.Combine(_root.Path, "node1.toml");

        Assert.Equal(0, await RunAsync("config", "generate", "1", file));
        Assert.Equal(0, await RunAsync("config", "validate", file));
    }

    [Fact]
    public async Task A_generated_file_in_a_private_folder_is_private_too()
    {
        string file = Path.Combine(_root.Path, "node1.toml");

        await RunAsync("config", "generate", "1", file);

        Assert.True(OperatingSystem.IsWindows() || !File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead));
    }

    [Fact]
    public async Task Tokens_for_a_mounted_secret_are_created_without_a_configuration()
    {
        string file = Path.Combine(_root.Path, "access", "tokens.json");

        Assert.Equal(0, await RunAsync("token", "create", "operator", "--role", "admin", "--tokens-file", file));

        Assert.StartsWith("lattice_", _output.ToString(), StringComparison.Ordinal);
        Assert.Contains("\"operator\"", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_of_lattice_dev_is_not_restored_into_another_root()
    {
        var paths = new LatticePaths(_root.File("my cluster"));
        await using Dev.DevCluster cluster = Dev.DevCluster.Create(paths.Root, nodes: 1, usualPorts: false);
        Directory.CreateDirectory(paths.DataOf(1));

        CommandFailedException refused = await Assert.ThrowsAsync<CommandFailedException>(() =>
            RunAsync("restore", "1", "backup.tar.gz", "--config", paths.ConfigurationOf(1))
        );

        Assert.Contains($"LATTICE_ROOT to {paths.Root},", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_existing_file_is_overwritten_only_with_force()
    {
        string file = Path.Combine(_root.Path, "node1.toml");
        await File.WriteAllTextAsync(file, "mine");

        var refused = await Assert.ThrowsAsync<CommandFailedException>(() => RunAsync("config", "generate", "1", file));

        Assert.Equal(ExitCodes.Negative, refused.ExitCode);
        Assert.Equal("mine", await File.ReadAllTextAsync(file));
        Assert.Equal(0, await RunAsync("config", "generate", "1", file, "--force"));
        Assert.NotEqual("mine", await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task A_file_next_to_existing_ones_has_their_peers_and_its_own_node()
    {
        await RunAsync(
            "config",
            "generate",
            "1",
            Path.Combine(_root.Path, "node1.toml"),
            "--peer",
            "1=10.0.1.10:5001",
            "--peer",
            "2=10.0.1.11:5001",
            "--insecure",
            "--membership",
            "postgresql=Host=db;Database=lattice"
        );
        string file = Path.Combine(_root.Path, "node3.toml");

        Assert.Equal(0, await RunAsync("config", "generate", "3", file, "--membership", "postgresql=Host=db;Database=lattice"));

        NodeSettings settings = SettingsFile.Load(file, 3, new LatticePaths(_root.Path)).Settings!;
        Assert.Equal(["10.0.1.10:5001", "10.0.1.11:5001", "10.0.1.11:5002"], settings.Cluster.Peers.Select(p => p.Address));
        Assert.True(settings.Security.AllowsInsecure);
    }

    [Fact]
    public async Task An_invalid_file_is_not_written()
    {
        string file = Path.Combine(_root.Path, "node1.toml");

        await Assert.ThrowsAsync<CommandFailedException>(() =>
            RunAsync("config", "generate", "1", file, "--membership", "sqlite", "--peer", "1=192.0.2.1:5001", "--peer", "2=192.0.2.2:5001")
        );

        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task All_errors_are_listed_one_per_line()
    {
        string file = Path.Combine(_root.Path, "node1.toml");
        await File.WriteAllTextAsync(
            file,
            "[cluster]\nname = 5\nshards = 0\n[[cluster.peers]]\nid = 1\naddress = \"127.0.0.1:5001\"\n[storage]\nsync_on_writ = true\n"
        );

        Assert.Equal(ExitCodes.Negative, await RunAsync("config", "validate", file));
        Assert.True(_errors.ToString().TrimEnd().Split('\n').Length >= 3, _errors.ToString());
    }

    [Theory]
    [InlineData("get")]
    [InlineData("cas", "key", "value")]
    [InlineData("cas", "key", "value", "--absent", "--revision", "3")]
    [InlineData("scan", "prefix", "--from", "a")]
    [InlineData("delete")]
    [InlineData("delete", "key", "--prefix", "k")]
    [InlineData("import", "file", "--from", "0")]
    [InlineData("dev", "--nodes", "0")]
    [InlineData("start", "zero", "file")]
    [InlineData("benchmark", "10", "--read-ratio", "2")]
    [InlineData("config", "generate", "1", "file", "--peer", "nonsense")]
    [InlineData("config", "generate", "1", "file", "--membership", "mysql")]
    [InlineData("status", "--endpoints", "10.0.1.11")]
    [InlineData("status", "--endpoints", ",")]
    [InlineData("put", "key", "value", "--config", "")]
    [InlineData("restore", "1", "file", "--config", "")]
    [InlineData("admin", "trace", "some")]
    [InlineData("admin", "trace", "0")]
    [InlineData("admin", "trace", "all", "--last", "0")]
    [InlineData("admin", "trace", "1", "--group", "first")]
    public void Impossible_options_are_refused_before_any_action(params string[] arguments) =>
        Assert.NotEmpty(LatticeCommand.Create(Shell()).Parse(arguments).Errors);

    [Theory]
    [InlineData("90", 90)]
    [InlineData("0.5", 0.5)]
    [InlineData("90s", 90)]
    [InlineData("15m", 900)]
    [InlineData("1h", 3600)]
    [InlineData("7d", 604_800)]
    public void A_time_to_live_has_a_unit_or_is_in_seconds(string text, double seconds)
    {
        ParseResult parsed = LatticeCommand.Create(Shell()).Parse(["put", "key", "value", "--ttl", text]);

        Assert.Empty(parsed.Errors);
        Assert.Equal(TimeSpan.FromSeconds(seconds), parsed.GetValue<TimeSpan?>("--ttl"));
    }

    [Theory]
    [InlineData("999999999999")]
    [InlineData("1w")]
    [InlineData("0")]
    [InlineData("-5")]
    [InlineData("NaNs")]
    [InlineData("soon")]
    public void An_invalid_time_to_live_is_refused_with_the_units_and_the_range(string text)
    {
        ParseError error = Assert.Single(LatticeCommand.Create(Shell()).Parse(["put", "key", "value", $"--ttl={text}"]).Errors);

        Assert.Contains("90s, 15m, 1h, 7d", error.Message, StringComparison.Ordinal);
        Assert.Contains("365000d", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cluster_comes_from_option_then_variable_then_folder_then_running_dev_cluster()
    {
        string given = Generate("given");
        string variable = Generate("variable");
        var none = new DevRegistry(_root.File("none"));
        var dev = new DevRegistry(_root.File("registry"));
        string devFile = Generate("dev");
        using IDisposable? running = dev.TryAdd(Path.Combine(_root.Path, "dev"));
        var empty = new LatticePaths(Path.Combine(_root.Path, "empty"));
        string folderFile = Generate("folder");
        var folder = new LatticePaths(Path.Combine(_root.Path, "folder"));

        Assert.Equal(given, new ClusterLocator(folder, variable, dev).FindFile(given).File);
        Assert.Equal(variable, new ClusterLocator(folder, variable, dev).FindFile(null).File);
        Assert.Equal(folderFile, new ClusterLocator(folder, null, none).FindFile(null).File);
        Assert.Equal(
            folderFile,
            new ClusterLocator(folder, null, dev) { IsRootNamed = true }
                .FindFile(null)
                .File
        );
        Assert.Equal(devFile, new ClusterLocator(empty, null, dev).FindFile(null).File);
        Assert.Throws<CommandFailedException>(() => new ClusterLocator(empty, null, none).FindFile(null));
    }

    [Fact]
    public void Addresses_have_priority_over_files_and_the_command_line_over_variables()
    {
        string file = Generate("file");
        var paths = new LatticePaths(Path.Combine(_root.Path, "file"));
        var dev = new DevRegistry(_root.File("none"));

        ClusterLocation given = new ClusterLocator(paths, null, dev) { Endpoints = "a:1, b:2", EndpointsVariable = "c:3" }.Locate(file);
        Assert.Equal(("a:1 b:2", "lattice"), (string.Join(' ', given.Members), given.Name));
        ClusterLocation variable = new ClusterLocator(paths, null, dev) { EndpointsVariable = "c:3" }.Locate(null);
        Assert.Equal(("c:3", ""), (string.Join(' ', variable.Members), variable.Name));
        Assert.Equal(
            file,
            new ClusterLocator(paths, null, dev) { EndpointsVariable = "c:3" }
                .Locate(file)
                .Source
        );
        Assert.Equal(
            ExitCodes.Usage,
            Assert
                .Throws<CommandFailedException>(() => new ClusterLocator(paths, null, dev) { EndpointsVariable = "c" }.Locate(null))
                .ExitCode
        );
    }

    [Fact]
    public async Task An_ambiguous_choice_of_clusters_is_an_error()
    {
        var paths = new LatticePaths(Path.Combine(_root.Path, "two"));
        Directory.CreateDirectory(paths.ConfigurationDirectory);
        await RunAsync("config", "generate", "1", paths.ConfigurationOf(1), "--peer", "1=127.0.0.1:5001", "--peer", "2=127.0.0.1:5002");
        await RunAsync("config", "generate", "2", paths.ConfigurationOf(2), "--peer", "2=127.0.0.1:5002", "--peer", "3=127.0.0.1:5003");
        var locator = new ClusterLocator(paths, null, new DevRegistry(_root.File("none")));
        Assert.Equal(paths.ConfigurationOf(1), locator.FindFile(null).File);

        await RunAsync("config", "generate", "1", Path.Combine(paths.ConfigurationDirectory, "other.toml"), "--peer", "1=127.0.0.1:6001");
        CommandFailedException refused = Assert.Throws<CommandFailedException>(() => locator.FindFile(null));

        Assert.Equal(ExitCodes.Usage, refused.ExitCode);
        Assert.Contains("'lattice' (node1.toml, node2.toml); 'lattice' (other.toml)", refused.Message, StringComparison.Ordinal);
        Assert.Contains("--config FILE", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("installed")]
    [InlineData("empty")]
    public void A_dev_cluster_beside_another_cluster_has_to_be_chosen_while_it_runs(string root)
    {
        (string other, string started) = (Generate("installed"), Generate("dev"));
        var dev = new DevRegistry(_root.File("registry"));
        var locator = new ClusterLocator(new LatticePaths(_root.File(root)), null, dev);
        using IDisposable? first = root == "empty" ? dev.TryAdd(_root.File("installed")) : null;

        using (dev.TryAdd(_root.File("dev")))
        {
            CommandFailedException refused = Assert.Throws<CommandFailedException>(() => locator.Locate(null));

            Assert.Equal(ExitCodes.Usage, refused.ExitCode);
            Assert.Equal([$"  --config {started}", $"  --config {other}"], refused.Message.Split('\n')[1..].Order(StringComparer.Ordinal));
            Assert.False(locator.FindsOnly(_root.File("dev")));
        }

        Assert.Equal(other, locator.FindFile(null).File);
    }

    [Fact]
    public async Task A_command_for_the_data_of_a_node_does_not_ignore_the_configuration_of_another_cluster()
    {
        string installed = Generate("installed");
        string other = _root.File("other.toml");
        await RunAsync("config", "generate", "1", other, "--peer", "1=127.0.0.1:6001");
        var paths = new LatticePaths(_root.File("installed"));
        var none = new DevRegistry(_root.File("none"));

        Assert.Equal(installed, new ClusterLocator(paths, installed, none).FindFileOf(1));
        Assert.Throws<CommandFailedException>(() => new ClusterLocator(paths, other, none).FindFileOf(1));
    }

    [Fact]
    public async Task The_export_of_abandoned_data_asks_which_of_several_directories_it_should_read()
    {
        Generate("");
        string data = new LatticePaths(_root.Path).DataOf(1);
        string former = Directory.CreateDirectory(Path.Combine(data, "abandoned-20270101T000000Z")).FullName;
        await File.WriteAllTextAsync(Path.Combine(data, "identity"), "");

        CommandFailedException asked = await Assert.ThrowsAsync<CommandFailedException>(() => RunAsync("admin", "export-abandoned", "1"));
        await Assert.ThrowsAnyAsync<Exception>(() => RunAsync("admin", "export-abandoned", "1", "--data-dir", data));

        Assert.EndsWith($"--data-dir {data} (its latest data)\n  --data-dir {former}", asked.Message, StringComparison.Ordinal);
        Assert.Equal($"lattice: Reading the data of node 1 in {data}.", _errors.ToString().Trim());
    }

    [Fact]
    public void Bytes_are_shown_unambiguously_on_one_line()
    {
        Assert.Equal(@"å\n\t\\\xFF\x00", ByteText.Escape([0xC3, 0xA5, (byte)'\n', (byte)'\t', (byte)'\\', 0xFF, 0]));
        Assert.Null(ByteText.Utf8OrNull([0xFF]));
    }

    [Theory]
    [InlineData("admin", "trace")]
    [InlineData("admin", "trace", "all", "--json")]
    [InlineData("admin", "trace", "2", "--group", "0", "--last", "16384")]
    public void A_trace_comes_from_one_node_or_from_all(params string[] arguments) =>
        Assert.Empty(LatticeCommand.Create(Shell()).Parse(arguments).Errors);

    private string Generate(string name)
    {
        var paths = new LatticePaths(Path.Combine(_root.Path, name));
        Directory.CreateDirectory(paths.ConfigurationDirectory);
        File.WriteAllText(
            paths.ConfigurationOf(1),
            SettingsTemplate.Generate(1, SettingsTemplate.DefaultPeers(1), membership: null, paths)
        );
        return paths.ConfigurationOf(1);
    }

    private Task<int> RunAsync(params string[] arguments) =>
        LatticeCommand
            .Create(Shell())
            .Parse(arguments)
            .InvokeAsync(new System.CommandLine.InvocationConfiguration { EnableDefaultExceptionHandler = false });

    private Shell Shell() =>
        new()
        {
            Out = _output,
            Error = _errors,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths(_root.Path),
        };
}
