using Lattice.Node.Admission;
using Lattice.Silo.Logging;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Lattice.Cluster.Tests.Security;

/// <summary>A rejected caller must not be able to hide its log line.</summary>
public sealed class LogSanitizerTests
{
    [Fact]
    public void A_log_line_contains_no_control_characters_from_a_callers_path_or_certificate()
    {
        string line = Line("Access denied: GET /\0\u001b[2K\u009b\u202e, by 'CN=Müller\u2028x'\r\nERROR made up\t1");

        Assert.DoesNotContain(line.TrimEnd('\n'), c => char.IsControl(c) && c != '\t');
        Assert.Contains(@"Access denied: GET /\u0000\u001B[2K\u009B\u202E, by 'CN=Müller", line, StringComparison.Ordinal);
        Assert.Equal(1, line.Count(c => c == '\n'));
    }

    private static string Line(string message)
    {
        var formatter = new JournalFormatter(Options.Create(new JournalFormatterOptions()));
        using var writer = new StringWriter { NewLine = "\n" };
        var entry = new LogEntry<string>(LogLevel.Warning, AccessLog.Category, default, message, exception: null, (state, _) => state);
        formatter.Write(entry, scopeProvider: null, writer);
        return writer.ToString();
    }
}
