using System.CommandLine;

namespace Lattice.Cli.Tests;

/// <summary>Generates <c>docs/reference/commands.md</c> from the definitions of the commands.</summary>
internal static class CommandsPage
{
    private static readonly string[] CommonOptions = ["--config", "--timeout", "--json"];

    public static string Generate(Command lattice) => string.Concat(lattice.Subcommands.SelectMany(command => Sections(command, "")));

    private static IEnumerable<string> Sections(Command command, string parents)
    {
        string name = parents + command.Name;
        string heading = parents.Length == 0 ? "##" : "###";
        string section = $"\n{heading} `{name}`\n\n{Escape(command.Description)}\n{(command.Action is null ? "" : Usage(command, name))}";
        return command.Subcommands.Where(sub => !sub.Hidden).SelectMany(sub => Sections(sub, name + " ")).Prepend(section);
    }

    private static string Usage(Command command, string name)
    {
        Option[] options = [.. command.Options.Where(option => !option.Hidden)];
        string[] words = ["lattice", name, .. command.Arguments.Select(InUsage), .. options.Select(InUsage)];
        string[] rows =
        [
            .. command.Arguments.Select(argument => Row(argument.Name, argument.Description, DefaultOf(argument))),
            .. options
                .Where(option => !CommonOptions.Contains(option.Name))
                .Select(option => Row(WithValue(option), option.Description, DefaultOf(option))),
        ];
        string table = rows is [] ? "" : $"\n| argument | meaning |\n| --- | --- |\n{string.Concat(rows)}";
        return $"\n`{string.Join(' ', words)}`\n{table}";
    }

    private static string InUsage(Argument argument)
    {
        string name = argument.Arity.MaximumNumberOfValues > 1 ? argument.Name + "…" : argument.Name;
        return argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue ? $"[{name}]" : name;
    }

    private static string InUsage(Option option) => option.Required ? WithValue(option) : $"[{WithValue(option)}]";

    private static string WithValue(Option option) =>
        option.ValueType == typeof(bool) ? option.Name : $"{option.Name} {option.HelpName ?? option.Name[2..].ToUpperInvariant()}";

    private static object? DefaultOf(Argument argument) => argument.HasDefaultValue ? argument.GetDefaultValue() : null;

    private static object? DefaultOf(Option option) =>
        option.HasDefaultValue && option.ValueType != typeof(bool) ? option.GetDefaultValue() : null;

    private static string Row(string name, string? meaning, object? preset) =>
        $"| `{name.Replace("|", @"\|", StringComparison.Ordinal)}` | {Escape(meaning?.TrimEnd('.'))}"
        + $"{(preset is null ? "" : FormattableString.Invariant($". Default: `{preset}`"))} |\n";

    private static string? Escape(string? text) => text?.Replace("|", @"\|", StringComparison.Ordinal);
}
