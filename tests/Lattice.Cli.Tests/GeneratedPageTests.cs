using Lattice.Cli.Commands;
using Lattice.Node.Settings;

namespace Lattice.Cli.Tests;

/// <summary>These pages are written by hand down to a marker, and generated below it.</summary>
public sealed class GeneratedPageTests
{
    private const string WriteVariable = "LATTICE_WRITE_DOCS";
    private const string Marker = "<!-- Generated below this line: GeneratedPageTests. -->\n";

    [Fact]
    public void The_configuration_page_lists_every_setting_of_the_schema() =>
        AssertCurrent("docs/configuration.md", ConfigurationPage.Generate(SettingsSchema.All));

    [Fact]
    public void The_page_of_the_commands_lists_every_command_and_option()
    {
        using var shell = new TestShell();

        AssertCurrent("docs/reference/commands.md", CommandsPage.Generate(LatticeCommand.Create(shell.Create())));
    }

    private static void AssertCurrent(string name, string generated)
    {
        string path = Path.Combine(Repository.Root, name);
        string page = File.ReadAllText(path);
        string current = page.Split(Marker)[0] + Marker + generated;
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            File.WriteAllText(path, current);
            return;
        }

        Assert.True(
            page == current,
            $"{name} differs from the code. Write it anew: "
                + $"{WriteVariable}=1 dotnet test tests/Lattice.Cli.Tests -c Release --filter GeneratedPageTests"
        );
    }
}
