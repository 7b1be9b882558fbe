using System.Globalization;
using Lattice.Cli.Output;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>The lines of <c>lattice status</c> about the archive.</summary>
internal static class ArchiveText
{
    public static string Of(ArchiveReport? archive)
    {
        if (archive is null)
        {
            return "";
        }

        string state = archive is { Until: { } until, AgeSeconds: { } age }
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"restorable until {until:yyyy-MM-dd HH:mm:ss} UTC, {HumanText.Duration(TimeSpan.FromSeconds(age))} ago"
            )
            : "no restorable moment is known yet";
        return $"Archive: {state}\n" + string.Concat(archive.Failures.Select(failure => $"  {failure.ReplaceLineEndings(" ")}\n"));
    }
}
