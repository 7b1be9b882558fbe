using System.CommandLine;
using Lattice.Node.Settings;

namespace Lattice.Cli.Cluster;

/// <summary>Parses a list of gateways, as in <c>--endpoints</c> and <c>LATTICE_ENDPOINTS</c>: <c>HOST:PORT,HOST:PORT</c>.</summary>
internal static class EndpointList
{
    /// <summary>Environment variable with such a list.</summary>
    public const string Variable = "LATTICE_ENDPOINTS";

    /// <summary>Creates the option <c>--endpoints</c>.</summary>
    public static Option<string?> MakeOption()
    {
        var option = new Option<string?>("--endpoints")
        {
            Description = $"Addresses of the cluster's gateways, instead of a configuration file; also {Variable}",
            HelpName = "HOST:PORT,...",
            Recursive = true,
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && Mistake(token.Value) is { } mistake)
            {
                result.AddError($"--endpoints: {mistake}");
            }
        });
        return option;
    }

    /// <summary>Parses a list.</summary>
    /// <exception cref="CommandFailedException">The list is invalid.</exception>
    public static IReadOnlyList<string> Parse(string list, string givenBy) =>
        Mistake(list) is { } mistake
            ? throw new CommandFailedException(ExitCodes.Usage, $"{givenBy}: {mistake} Nothing was done.")
            : Split(list);

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string? Mistake(string list) =>
        Split(list) switch
        {
            [] => "the list is empty. Give the gateway of at least one node, for example 10.0.1.11:30001.",
            var addresses => addresses
                .Where(a => !HostPort.TryParse(a, out _, out _))
                .Select(a => $"'{a}' is not HOST:PORT, for example 10.0.1.11:30001.")
                .FirstOrDefault(),
        };
}
