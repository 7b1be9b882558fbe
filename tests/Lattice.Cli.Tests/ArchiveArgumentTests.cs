using System.Globalization;
using Lattice.Cli.Archives;

namespace Lattice.Cli.Tests;

public sealed class ArchiveArgumentTests
{
    [Theory]
    [InlineData("2026-03-01T14:30:00Z", "14:30:00.000")]
    [InlineData("2026-03-01T14:30:00.123999999Z", "14:30:00.123")]
    [InlineData("2026-03-01 15:30:00.5+01", "14:30:00.500")]
    [InlineData("2026-03-01 09:30:07.250 -05:00", "14:30:07.250")]
    [InlineData("2026-03-01 20:00:00,250+0530", "14:30:00.250")]
    [InlineData("2026-03-01 15:30:00 +0100 CET", "14:30:00.000")]
    [InlineData("2026-03-01 14:30:00 UTC", "14:30:00.000")]
    [InlineData("2026-03-01 14:30", "14:30:00.000")]
    [InlineData("2026-03-01 15:30:00 CET", null)]
    [InlineData("2026-03-01", null)]
    [InlineData("2026-02-30 14:30", null)]
    [InlineData("01.03.2026 14:30", null)]
    public void Times_are_read_as_logs_and_databases_print_them_but_never_guessed(string text, string? utc) =>
        Assert.Equal(
            utc is null ? null : (ulong?)DateTimeOffset.Parse($"2026-03-01T{utc}Z", CultureInfo.InvariantCulture).ToUnixTimeMilliseconds(),
            TimeArgument.Parse(text)
        );

    [Theory]
    [InlineData("", "AWS_ACCESS_KEY_ID=id AWS_REGION=eu AWS_SECRET_ACCESS_KEY=a=b")]
    [InlineData("AWS_REGION", "AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=a=b")]
    [InlineData("AWS_PROFILE", "AWS_REGION=eu")]
    public void A_command_takes_the_variables_of_the_nodes_without_mixing_credentials(string ofShell, string expected)
    {
        string[] file =
        [
            "# AWS_PROFILE=old",
            "AWS_ACCESS_KEY_ID = id\r",
            "AWS_REGION='eu'",
            "AWS_SECRET_ACCESS_KEY=\"a=b\"",
            "LATTICE_TOKEN=x",
        ];

        Dictionary<string, string> variables = CommandTarget.MissingVariables(file, "AWS_", name => name == ofShell ? "set" : null);

        Assert.Equal(expected, string.Join(' ', variables.Select(variable => $"{variable.Key}={variable.Value}")));
    }

    [Theory]
    [InlineData("AWS_PROFILE", "AWS_ACCESS_KEY_ID__WEST AWS_ENDPOINT_URL__WEST")]
    [InlineData("AWS_PROFILE__WEST", "AWS_ACCESS_KEY_ID AWS_ENDPOINT_URL__WEST")]
    public void Credentials_of_the_shell_replace_only_those_for_the_same_address(string ofShell, string expected)
    {
        string[] file = ["AWS_ACCESS_KEY_ID=east", "AWS_ACCESS_KEY_ID__WEST=west", "AWS_ENDPOINT_URL__WEST=http://127.0.0.1"];

        Dictionary<string, string> variables = CommandTarget.MissingVariables(file, "AWS_", name => name == ofShell ? "set" : null);

        Assert.Equal(expected, string.Join(' ', variables.Keys));
    }
}
