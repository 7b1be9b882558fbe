using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Lattice.Node.Settings;

namespace Lattice.Cli;

/// <summary>Reports an invalid command line. The cause is in the last line.</summary>
internal static class UsageReport
{
    public static bool IsNeeded(ParseResult parsed) => parsed.Action is ParseErrorAction;

    /// <summary>Prints the mistakes.</summary>
    public static int Print(Shell shell, ParseResult parsed)
    {
        string name = NameOf(parsed.CommandResult);
        if (parsed.UnmatchedTokens is [var unknown, ..])
        {
            // Only the first one: the next tokens may be the value of a mistyped option, or the arguments of a mistyped command.
            shell.Error.WriteLine($"lattice: {Unknown(parsed.CommandResult, name, unknown)}");
            return ExitCodes.Usage;
        }

        if (
            parsed.CommandResult.Command.Subcommands.Count > 0
            && !parsed.CommandResult.Children.OfType<ArgumentResult>().Any(given => given.Tokens.Count > 0)
        )
        {
            using var help = new StringWriter();
            parsed.CommandResult.Command.Parse(["--help"]).Invoke(new InvocationConfiguration { Output = help, Error = shell.Error });

            // Only the list of commands, so that it fits a screen.
            string[] sections = help.ToString().ReplaceLineEndings("\n").Split("\n\n");
            shell.Out.WriteLine(
                string.Join("\n\n", sections.Where(s => s.Split(':')[0] is not ("Description" or "Usage" or "Options"))).TrimEnd()
            );
            shell.Error.WriteLine($"lattice: Name one of the commands of '{name}'.");
            return ExitCodes.Usage;
        }

        foreach (string mistake in parsed.Errors.Select(Describe).Distinct(StringComparer.Ordinal))
        {
            shell.Error.WriteLine($"lattice: {mistake} '{name} --help' shows the usage.");
        }

        return ExitCodes.Usage;
    }

    private static string Unknown(CommandResult at, string name, string unknown)
    {
        if (unknown.StartsWith('-'))
        {
            IEnumerable<Option> inherited = at.Command.Parents.OfType<Command>().SelectMany(p => p.Options.Where(o => o.Recursive));
            string suggestion = Suggest(unknown, at.Command.Options.Concat(inherited).Select(o => o.Name));
            return $"'{name}' has no option '{unknown}'.{suggestion} '{name} --help' lists the options.";
        }

        IEnumerable<string> commands = at.Command.Subcommands.Select(c => c.Name);
        return commands.Any()
            ? $"'{name}' has no command '{unknown}'.{Suggest(unknown, commands)} '{name} --help' lists the commands."
            : $"'{name}' takes no further argument '{unknown}'. Quote arguments that contain spaces. '{name} --help' shows the usage.";
    }

    private static string Suggest(string word, IEnumerable<string> candidates) =>
        SpellingSuggestion.Of(word, candidates) is { } nearest ? $" Did you mean '{nearest}'?" : "";

    /// <summary>Returns the parser's message, with .NET type names replaced by plain words.</summary>
    private static string Describe(ParseError error)
    {
        int type = error.Message.IndexOf(" as expected type", StringComparison.Ordinal);
        string wanted = error.Message.Contains("Double", StringComparison.Ordinal) ? "number" : "whole number";
        return type < 0 ? error.Message : $"{error.Message[..type]}: it takes a {wanted}.";
    }

    private static string NameOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{NameOf(parent)} {command.Command.Name}" : "lattice";
}
