using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary><c>[membership]</c></summary>
/// <param name="Provider">Store of the membership table.</param>
/// <param name="Connection">ADO.NET connection string of the membership database.</param>
public sealed record MembershipSettings(MembershipProvider Provider, string Connection)
{
    internal static IEnumerable<SettingDefinition> Schema =>
        [
            new(
                "membership",
                "provider",
                SettingKind.Text,
                (_, paths) => File.Exists(paths.MembershipFile) ? "sqlite" : "lattice",
                "Where the Orleans membership table, the list of running nodes, is stored. \"lattice\": in the cluster itself. "
                    + "\"sqlite\": in a file, for nodes on one host. \"postgresql\": in a database, for several hosts. The default is "
                    + "\"sqlite\" if this host has such a file in the default place."
            )
            {
                Choices =
                [
                    ("lattice", MembershipProvider.Lattice),
                    ("sqlite", MembershipProvider.Sqlite),
                    ("postgresql", MembershipProvider.PostgreSql),
                ],
            },
            new(
                "membership",
                "connection",
                SettingKind.Text,
                (_, paths) => $"Data Source={paths.MembershipFile}",
                "ADO.NET connection string of the membership database, for the providers \"sqlite\" and \"postgresql\". Required "
                    + "for PostgreSQL, for example \"Host=db;Database=lattice;Username=lattice;Password=...\"."
            ),
        ];
}

/// <summary>Store of the Orleans membership table.</summary>
public enum MembershipProvider
{
    /// <summary>An SQLite file, for nodes on one host.</summary>
    Sqlite,

    /// <summary>A PostgreSQL database.</summary>
    PostgreSql,

    /// <summary>The system group of the cluster. Needs no database.</summary>
    Lattice,
}
