using Tomlyn;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Lattice.Silo.Configuration;

/// <summary>Reads the text of a configuration file.</summary>
internal static class TomlParser
{
    private const int LongestShown = 100;

    public static TomlDocument Parse(string text)
    {
        DocumentSyntax document;
        try
        {
            document = SyntaxParser.Parse(text, sourceName: null, validate: true);
        }
        catch (TomlException)
        {
            // The parser throws when nesting exceeds its limit, and reports all other errors as diagnostics.
            return new TomlDocument([], [], [], [(0, "a value is nested too deeply; each setting is a single value.")]);
        }

        var values = new List<TomlValue>();
        var elements = new List<TomlElement>();
        var sections = new List<(string Section, int Line)>();
        values.AddRange(Read("", document.KeyValues));
        foreach (TableSyntaxBase table in document.Tables)
        {
            string section = Shorten(table.Name?.ToString());
            if (table is TableArraySyntax)
            {
                elements.Add(new TomlElement(section, [.. Read(section, table.Items)], LineOf(table)));
            }
            else
            {
                sections.Add((section, LineOf(table)));
                values.AddRange(Read(section, table.Items));
            }
        }

        return new TomlDocument(
            values,
            elements,
            sections,
            [.. document.Diagnostics.Where(d => d.Kind == DiagnosticMessageKind.Error).Select(d => Mistake(d, text, sections)).Distinct()]
        );
    }

    private static (int Line, string Message) Mistake(DiagnosticMessage mistake, string text, List<(string Section, int Line)> sections)
    {
        int line = mistake.Span.Start.Line + 1;
        if (InvisibleCharacters.Describe(text, mistake.Span.Start.Offset) is { } invisible)
        {
            return (line, invisible);
        }

        string? section = sections.Find(s => s.Line == line).Section;
        return sections.Find(s => s.Section == section) is { Section: not null } first && first.Line < line
            ? (line, $"[{section}] already begins in line {first.Line}. Change the keys there, and remove the duplicate table here.")
            : (line, mistake.Message);
    }

    private static IEnumerable<TomlValue> Read(string section, IEnumerable<KeyValueSyntax> items)
    {
        foreach (KeyValueSyntax item in items)
        {
            object? value = item.Value switch
            {
                IntegerValueSyntax integer => integer.Value,
                BooleanValueSyntax boolean => boolean.Value,
                StringValueSyntax text => text.Value,
                _ => null,
            };
            yield return new TomlValue(section, Shorten(item.Key?.ToString()), value, Shorten(item.Value?.ToString()), LineOf(item));
        }
    }

    /// <summary>Truncates a name or value for messages. Every valid name is shorter than the limit.</summary>
    private static string Shorten(string? text)
    {
        string whole = text?.Trim() ?? "";
        return whole.Length > LongestShown ? $"{whole[..LongestShown]}…" : whole;
    }

    private static int LineOf(SyntaxNode node) => node.Span.Start.Line + 1;
}
