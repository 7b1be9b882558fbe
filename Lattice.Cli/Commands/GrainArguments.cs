using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>The arguments of <c>lattice grains</c> that name one state of one grain.</summary>
internal sealed class GrainArguments
{
    public const string ServiceHelp = "Service id of the application";

    private readonly Argument<string> _service = new("SERVICE") { Description = ServiceHelp };
    private readonly Argument<string> _grain = new("GRAIN") { Description = "Id of the grain: TYPE/KEY" };
    private readonly Option<string?> _name = new("--state")
    {
        Description = "Name of the state, if the grain has several",
        HelpName = "NAME",
    };

    public Symbol[] All => [_service, _grain, _name];

    public static CommandFailedException NotFound(string message) =>
        new(ExitCodes.Negative, $"{message} 'lattice grains list' shows the services and grain types.");

    public static string Line(params string[] columns) =>
        string.Join('\t', columns.Select(text => ByteText.Escape(Encoding.UTF8.GetBytes(text))));

    /// <summary>Reverses <see cref="Line"/>. Returns a text unchanged that it cannot have printed.</summary>
    public static string Unescape(string printed)
    {
        try
        {
            string bytes = Regex.Unescape(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(printed)));
            string text = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));
            return Line(text) == printed ? text : printed;
        }
        catch (RegexParseException)
        {
            return printed;
        }
    }

    /// <summary>Returns advice for an unknown id that may have been copied from the output of <see cref="Line"/>.</summary>
    public static string? DescribeEscapes(string id) =>
        id.Contains('\\', StringComparison.Ordinal)
            ? "The commands print a backslash twice, and control characters as escapes. Give the id as your application has it."
            : null;

    /// <exception cref="CommandFailedException">The id has another form.</exception>
    public (string Service, string Type, string Key, string? Name) Parse(ParseResult parsed)
    {
        string id = parsed.GetRequiredValue(_grain);
        return id.Split('/', 2) is [{ Length: > 0 } type, { Length: > 0 } key]
            ? (parsed.GetRequiredValue(_service), type, key, parsed.GetValue(_name))
            : throw new CommandFailedException(ExitCodes.Usage, $"'{Line(id)}' is no grain id. Give TYPE/KEY, as 'grains list' prints it.");
    }

    /// <summary>Finds the one state, journal or transactional state that the arguments name.</summary>
    /// <exception cref="CommandFailedException">There is none, or several.</exception>
    public async Task<GrainReader> FindAsync(DataInvocation call, CancellationToken cancellation)
    {
        (string service, string type, string key, string? name) = Parse(call.Parsed);
        IAsyncEnumerable<StateGroup> groups = name is null
            ? StateGroups.FindAsync(call.Client, service, cancellation).Where(group => group.Type == type)
            : Folders.OfGrains.Select(folder => new StateGroup(service, folder, name, type)).ToAsyncEnumerable();
        List<GrainReader> found = await groups
            .Select(group => new GrainReader(call.Client, group, key, cancellation))
            .Where(async (reader, _) => await reader.ExistsAsync())
            .ToListAsync(cancellation);
        if (found.Count == 0)
        {
            throw NotFound($"The grain '{Line($"{type}/{key}")}' has no stored state. {DescribeEscapes(key)}".TrimEnd());
        }

        if (found.DistinctBy(reader => reader.Group.State).Count() > 1)
        {
            string names = Line(string.Join(", ", found.Select(reader => reader.Group.State)));
            throw new CommandFailedException(ExitCodes.Usage, $"The grain has the states {names}. Choose one with --state.");
        }

        // A provider that took over from a grain storage has left the former state there.
        return found.Find(reader => reader.Group.Folder != Folders.States) ?? found[0];
    }
}
