using System.CommandLine;
using Lattice.Silo.Records;

namespace Lattice.Cli.Cluster;

/// <summary>Options shared by several commands.</summary>
internal static class CommonOptions
{
    /// <summary><c>--config FILE</c>.</summary>
    public static Option<string?> Config(string description = "Configuration file of any node, to find the cluster")
    {
        var config = new Option<string?>("--config") { Description = description, HelpName = "FILE" };

        // With an unset variable, a script would work on the cluster of this machine.
        config.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }])
            {
                result.AddError("--config is empty. Give a configuration file, or leave the option out.");
            }
        });
        return config;
    }

    /// <summary><c>--token-file FILE</c>, available in all commands.</summary>
    public static Option<string?> TokenFile { get; } =
        new("--token-file")
        {
            Description = "File with the access token, if the cluster uses tokens; also LATTICE_TOKEN",
            HelpName = "FILE",
            Recursive = true,
        };

    /// <summary><c>--endpoints HOST:PORT,…</c>, available in all commands.</summary>
    public static Option<string?> Endpoints { get; } = EndpointList.MakeOption();

    /// <summary><c>--json</c>.</summary>
    public static Option<bool> Json() => new("--json") { Description = "Print JSON" };

    public static Option<bool> AllowErased(string meaning) => new("--allow-erased") { Description = meaning };

    /// <summary><c>--key-base64</c>.</summary>
    public static Option<bool> KeyBase64() => new("--key-base64") { Description = "Keys on the command line are base64" };

    /// <summary><c>--timeout SECONDS</c>.</summary>
    public static Option<double> Timeout(double unlessGiven = 10)
    {
        return new Option<double>("--timeout")
        {
            Description = "Time to wait for an answer: seconds, or a number with a unit (30s, 2m)",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => unlessGiven,
            CustomParser = result =>
            {
                if (DurationText.Parse(result.Tokens[0].Value, bareUnit: 's') is { TotalSeconds: > 0 and <= 3600 } time)
                {
                    return time.TotalSeconds;
                }

                result.AddError(
                    $"--timeout has to be more than 0 and at most 3600 seconds, or a number with a unit: {DurationText.Units}."
                );
                return 0;
            },
        };
    }

    /// <summary>A node id, validated.</summary>
    public static Argument<T> Node<T>(string description)
    {
        var argument = new Argument<T>("N") { Description = description };
        argument.Validators.Add(result =>
        {
            if (
                result.Tokens.Count == 1
                && !(int.TryParse(result.Tokens[0].Value, System.Globalization.CultureInfo.InvariantCulture, out int node) && node > 0)
            )
            {
                result.AddError($"A node id is a whole number from 1, not '{result.Tokens[0].Value}'.");
            }
        });
        return argument;
    }
}
