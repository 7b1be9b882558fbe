using Lattice.Node.Settings;

namespace Lattice.Cli.Tests;

public sealed class ConfigurationPageTests
{
    private const string WriteVariable = "LATTICE_WRITE_DOCS";

    [Fact]
    public void The_configuration_page_lists_every_setting_of_the_schema()
    {
        string path = Path.Combine(Repository.Root, "docs", "configuration.md");
        string page = File.ReadAllText(path);
        string generated = ConfigurationPage.Update(page, SettingsSchema.All);
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            File.WriteAllText(path, generated);
            return;
        }

        Assert.True(
            page == generated,
            $"docs/configuration.md differs from SettingsSchema. Write it anew: "
                + $"{WriteVariable}=1 dotnet test tests/Lattice.Cli.Tests -c Release --filter FullyQualifiedName~ConfigurationPage"
        );
    }
}
