using System.Globalization;

namespace Lattice.Silo.Configuration;

/// <summary>
/// Default locations of files: <c>/etc/lattice</c>, <c>/var/lib/lattice</c> and <c>/var/log/lattice</c>, relative to
/// <c>LATTICE_ROOT</c> if that is set.
/// </summary>
/// <param name="Root">Directory that replaces <c>/</c>.</param>
public sealed record LatticePaths(string Root)
{
    /// <summary>Name of the environment variable with the root directory.</summary>
    public const string RootVariable = "LATTICE_ROOT";

    /// <summary>Reads the root directory from this process's environment.</summary>
    public static LatticePaths FromEnvironment() =>
        new(Environment.GetEnvironmentVariable(RootVariable) is { Length: > 0 } root ? Path.GetFullPath(root) : "/");

    /// <summary>Directory of the configuration files.</summary>
    public string ConfigurationDirectory => Path.Combine(Root, "etc", "lattice");

    /// <summary>Parent of the nodes' data directories.</summary>
    public string DataRoot => Path.Combine(Root, "var", "lib", "lattice");

    /// <summary>Directory of log files.</summary>
    public string LogDirectory => Path.Combine(Root, "var", "log", "lattice");

    /// <summary>The SQLite membership database that the nodes of one host share by default.</summary>
    public string MembershipFile => Path.Combine(DataRoot, "membership.db");

    /// <summary>Returns the path of a node's configuration file.</summary>
    public string ConfigurationOf(int node) =>
        Path.Combine(ConfigurationDirectory, string.Create(CultureInfo.InvariantCulture, $"node{node}.toml"));

    /// <summary>Returns the path of a node's data directory.</summary>
    public string DataOf(int node) => Path.Combine(DataRoot, string.Create(CultureInfo.InvariantCulture, $"node-{node}"));
}
