using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>The programs of a release, built from its commit by <c>tests/build-binary.sh</c>.</summary>
internal sealed class FormerRelease(string version)
{
    public string Version => version;

    public string Binary { get; } = LatticeBinary.Build(version);

    /// <summary><c>Lattice.FormerClient</c>, compiled with the client of this release.</summary>
    public string Client => Beside("client/Lattice.FormerClient.dll");

    /// <summary>The release's <c>Lattice.TestApplication</c>.</summary>
    public string Application => Beside("application/Lattice.TestApplication.dll");

    private string Beside(string file) => Path.GetFullPath(Path.Combine(Binary, "../..", file));
}
