using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Commands;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

/// <summary>Names that scripts and configuration files of a release may use must still exist.</summary>
public sealed class ReleaseTests
{
    [Theory]
    [InlineData("0.6.0")]
    public void All_commands_and_options_of_a_release_still_exist(string version)
    {
        var shell = new Shell
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths("/"),
        };
        Command lattice = LatticeCommand.Create(shell);

        Assert.All(Lines($"{version}-commands.txt"), line => Assert.True(IsKnown(lattice, line.Split(' ')), $"'lattice {line}' is gone."));
    }

    [Theory]
    [InlineData("0.6.0")]
    public void All_settings_of_a_release_are_still_read(string version)
    {
        SettingsResult read = SettingsFile.Parse(File.ReadAllText(PathOf($"{version}.toml")), "node1.toml", node: 1, new LatticePaths("/"));

        Assert.Empty(read.Errors);
        Assert.NotNull(read.Settings);
    }

    /// <summary>docs/metrics.md lists a node's metrics; the end-to-end tests compare the two.</summary>
    [Theory]
    [InlineData("0.6.0")]
    public void All_metrics_of_a_release_still_exist(string version)
    {
        string document = File.ReadAllText(PathOf("metrics.md"));

        Assert.All(Lines($"{version}-metrics.txt"), name => Assert.Contains($"| `{name}", document, StringComparison.Ordinal));
    }

    /// <summary><c>OpenApiTests</c> compare the present description with the routes.</summary>
    [Theory]
    [InlineData("0.6.0")]
    public void All_routes_parameters_and_fields_of_a_release_still_exist(string version)
    {
        string[] released = FactsIn(PathOf($"{version}-openapi.json"));
        string[] present = FactsIn(Path.Combine(Repository.Root, "Lattice.Silo", "HttpApi", "openapi.json"));

        Assert.Contains("paths /v1/records get parameters prefix in query", released);
        Assert.Empty(released.Except(present));
    }

    private static string[] FactsIn(string file) => [.. FactsOf(JsonElement.Parse(File.ReadAllText(file)))];

    /// <summary>Lists each value of an OpenAPI document after its path, without the texts for readers.</summary>
    private static IEnumerable<string> FactsOf(JsonElement element) =>
        element.ValueKind switch
        {
            JsonValueKind.Object => element
                .EnumerateObject()
                .Where(field => field.Name is not ("description" or "summary" or "openapi"))
                .SelectMany(field => FactsOf(field.Value).DefaultIfEmpty().Select(fact => $"{field.Name} {fact}")),
            JsonValueKind.Array => element.EnumerateArray().SelectMany(item => FactsOf(item).Select(fact => LabelOf(item) + fact)),
            _ => [element.ToString()],
        };

    private static string LabelOf(JsonElement item) =>
        item.ValueKind == JsonValueKind.Object && item.TryGetProperty("name", out JsonElement name) ? $"{name} " : "";

    private static bool IsKnown(Command at, string[] path)
    {
        if (path[0].StartsWith('-'))
        {
            IEnumerable<Option> inherited = Ancestors(at).SelectMany(c => c.Options.Where(o => o.Recursive));
            return at.Options.Concat(inherited).Any(o => o.Name == path[0] || o.Aliases.Contains(path[0]));
        }

        return at.Subcommands.FirstOrDefault(c => c.Name == path[0] || c.Aliases.Contains(path[0])) is { } command
            && (path.Length == 1 || IsKnown(command, path[1..]));
    }

    private static IEnumerable<Command> Ancestors(Command of) =>
        of.Parents.OfType<Command>().SelectMany(parent => Ancestors(parent).Prepend(parent));

    private static string[] Lines(string file) => File.ReadAllLines(PathOf(file));

    private static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, "Released", file);
}
