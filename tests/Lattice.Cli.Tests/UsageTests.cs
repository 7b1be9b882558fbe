using System.CommandLine;
using Lattice.Cli.Commands;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class UsageTests : IDisposable
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose()
    {
        _output.Dispose();
        _errors.Dispose();
    }

    [Theory]
    [InlineData("'lattice' has no command 'statsu'. Did you mean 'status'?", "statsu")]
    [InlineData("'lattice admin' has no command 'remov-node'. Did you mean 'remove-node'?", "admin", "remov-node", "3")]
    [InlineData("'lattice get' has no option '--jsn'. Did you mean '--json'?", "get", "key", "--jsn")]
    [InlineData("takes no further argument 'values'", "put", "key", "two", "values")]
    [InlineData("it takes a whole number", "cas", "key", "value", "--revision", "x")]
    [InlineData("Name one of the commands of 'lattice admin'", "admin")]
    public void A_mistyped_command_line_prints_the_error_and_at_most_a_screen_of_help(string wanted, params string[] arguments)
    {
        ParseResult parsed = LatticeCommand.Create(Shell()).Parse(arguments);

        Assert.True(UsageReport.IsNeeded(parsed));
        Assert.Equal(ExitCodes.Usage, UsageReport.Print(Shell(), parsed));
        Assert.Contains(wanted, Assert.Single(_errors.ToString().TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.InRange(_output.ToString().Split('\n').Length, 0, 30);
    }

    [Theory]
    [InlineData("lattice backup verify <FILE>", "backup", "verify")]
    [InlineData("lattice restore prefix <PREFIX> [<FILE>]", "restore", "prefix")]
    [InlineData("lattice backup <N> <FILE>", "backup")]
    public void Help_shows_the_arguments_of_the_command_only(string usage, params string[] command)
    {
        ParseResult parsed = LatticeCommand.Create(Shell()).Parse([.. command, "--help"]);

        Assert.True(HelpText.IsNeeded(parsed));
        Assert.Equal(0, HelpText.Print(Shell(), parsed));
        Assert.Contains(usage[usage.IndexOf(' ', StringComparison.Ordinal)..], _output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    [InlineData("pwsh")]
    public async Task There_is_a_completion_script_for_each_shell(string name)
    {
        Assert.Equal(0, await LatticeCommand.Create(Shell()).Parse(["completion", name]).InvokeAsync());
        Assert.Contains("[suggest:", _output.ToString(), StringComparison.Ordinal);
    }

    private Shell Shell() =>
        new()
        {
            Out = _output,
            Error = _errors,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths("/"),
        };
}
