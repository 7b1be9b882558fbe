using System.Diagnostics;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>The binaries under test. <c>tests/build-binary.sh</c> describes and builds them.</summary>
internal static class LatticeBinary
{
    private static readonly Lazy<string> Present = new(() =>
        Environment.GetEnvironmentVariable("LATTICE_BINARY") is { Length: > 0 } given ? given : Build("test")
    );

    private static readonly Lazy<string> Following = new(() => Build("next"));

    /// <summary>This version, or the file that <c>LATTICE_BINARY</c> names.</summary>
    public static string Path => Present.Value;

    /// <summary>The same sources with a higher version and feature level.</summary>
    public static string Next => Following.Value;

    /// <summary>Builds a binary if it is missing or outdated, and returns its path.</summary>
    public static string Build(string kind)
    {
        var start = new ProcessStartInfo(System.IO.Path.Combine(Repository.Root, "tests/build-binary.sh"), [kind]);
        ProcessResult built = ProcessResult.Of(start, []);
        built.AssertSucceeded();
        return built.Output.TrimEnd();
    }
}
