using Lattice.Cli.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class AnalyzeCommandTests : IDisposable
{
    private readonly TestFolder _root = new();
    private readonly StringWriter _output = new();

    private string ReportPath => Path.Combine(_root.Path, DivergenceReportFile.FileName);

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task A_report_is_explained_with_cause_evidence_fix_and_next_steps()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());

        Assert.Equal(0, await RunAsync("admin", "analyze", ReportPath));

        string text = _output.ToString();
        Assert.Contains("Analysis by rules: memory-corruption in state-machine, confidence 0.9", text, StringComparison.Ordinal);
        Assert.Contains("Root cause: Main memory of node 2 corrupted the effect of entry 1042 of group 3.", text, StringComparison.Ordinal);
        Assert.Contains("For: Executing the entry again gives the result of the reference model.", text, StringComparison.Ordinal);
        Assert.Contains("Suggested fix: ", text, StringComparison.Ordinal);
        Assert.Contains("lattice restore 2 FILE", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_data_directory_with_the_report_can_be_given_instead()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());

        Assert.Equal(0, await RunAsync("admin", "analyze", _root.Path));
        Assert.Contains("memory-corruption", _output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_JSON_output_is_the_analysis_of_the_report_schema()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());

        Assert.Equal(0, await RunAsync("admin", "analyze", ReportPath, "--json"));

        ReportedAnalysis analysis = DivergenceReportJson.Read<ReportedAnalysis>(_output.ToString());
        Assert.Equal(DivergenceClass.MemoryCorruption, analysis.Rules.Class);
        Assert.Null(analysis.ModelName);
    }

    [Fact]
    public async Task The_report_itself_is_not_changed()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());
        byte[] before = await File.ReadAllBytesAsync(ReportPath);

        await RunAsync("admin", "analyze", ReportPath);

        Assert.Equal(before, await File.ReadAllBytesAsync(ReportPath));
    }

    [Theory]
    [InlineData(null, "There is no divergence report")]
    [InlineData("nonsense", "is not a divergence report")]
    [InlineData("{\"schemaVersion\": 1}", "is not a divergence report")]
    [InlineData("{\"schemaVersion\": 99}", "has schema version 99, and this version of Lattice reads up to 2")]
    public async Task An_unreadable_report_is_refused(string? content, string mistake)
    {
        if (content is not null)
        {
            await File.WriteAllTextAsync(ReportPath, content);
        }

        var refused = await Assert.ThrowsAsync<CommandFailedException>(() => RunAsync("admin", "analyze", ReportPath));

        Assert.Equal(ExitCodes.Negative, refused.ExitCode);
        Assert.Contains(mistake, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_language_model_is_used_only_if_it_is_configured()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());
        string file = Path.Combine(_root.Path, "node1.toml");
        await RunAsync("config", "generate", "1", file);

        var refused = await Assert.ThrowsAsync<CommandFailedException>(() =>
            RunAsync("admin", "analyze", ReportPath, "--ai", "--config", file)
        );

        Assert.Contains("has no language model", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unavailable_language_model_falls_back_to_the_rules_with_the_reason()
    {
        DivergenceReportFile.Write(new PhysicalDisk(), _root.Path, Report());
        string file = Path.Combine(_root.Path, "node1.toml");
        await RunAsync("config", "generate", "1", file);
        string text = (await File.ReadAllTextAsync(file))
            .Replace("# provider = \"none\"", "provider = \"openai\"", StringComparison.Ordinal)
            .Replace("# model = \"\"", "model = \"m\"", StringComparison.Ordinal)
            .Replace("# api_key_env = \"\"", "api_key_env = \"LATTICE_TEST_NO_SUCH_KEY\"", StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, text);

        Assert.Equal(0, await RunAsync("admin", "analyze", ReportPath, "--ai", "--config", file));

        Assert.Contains("Analysis by rules: memory-corruption", _output.ToString(), StringComparison.Ordinal);
        Assert.Contains(
            "No analysis by a language model: The environment variable LATTICE_TEST_NO_SUCH_KEY",
            _output.ToString(),
            StringComparison.Ordinal
        );
    }

    private static DivergenceReport Report() =>
        new()
        {
            Id = "3-1042-2f9c",
            When = new DateTimeOffset(2031, 3, 4, 5, 6, 7, TimeSpan.Zero),
            Version = "1.2.3",
            Build = "a0b1",
            Cluster = "lattice",
            Node = 2,
            Incarnation = "ff",
            Group = 3,
            Role = RaftRole.Leader,
            Term = 5,
            Index = 1042,
            AppliedIndex = 1041,
            Detection = new DivergenceDetection
            {
                Kind = DivergenceKind.Effects,
                Phase = DivergencePhase.Apply,
                Message = "They do not agree.",
            },
            Verdict = DivergenceVerdict.SelfEvident,
            Checks = new DivergenceChecks { ExecutionRepeatedAgrees = true, ModelAgreed = false },
        };

    private Task<int> RunAsync(params string[] arguments)
    {
        var shell = new Shell
        {
            Out = _output,
            Error = TextWriter.Null,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths(_root.Path),
        };
        return LatticeCommand
            .Create(shell)
            .Parse(arguments)
            .InvokeAsync(new System.CommandLine.InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }
}
