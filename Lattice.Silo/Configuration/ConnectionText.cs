using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Lattice.Silo.Configuration;

internal static class ConnectionText
{
    private const string Hidden = "***";

    /// <summary>Checks the connection string of a database. Calling this loads the libraries of both databases.</summary>
    public static string? FindMistake(MembershipSettings membership)
    {
        try
        {
            return membership.Provider == MembershipProvider.PostgreSql
                ? new NpgsqlConnectionStringBuilder(membership.Connection).Host is null or ""
                    ? "names no host; PostgreSQL needs one, for example \"Host=db;Database=lattice;Username=lattice;Password=...\"."
                    : null
                : new SqliteConnectionStringBuilder(membership.Connection).DataSource is "" or ":memory:"
                    ? "names no file; SQLite needs one, for example \"Data Source=/var/lib/lattice/membership.db\"."
                    : null;
        }
        catch (ArgumentException e)
        {
            return $"is not a connection string of this provider: {e.Message}";
        }
    }

    /// <summary>
    /// Masks the passwords in the connection string. The provider's own parser finds them: keys have several spellings, and
    /// values may be quoted.
    /// </summary>
    public static string WithoutSecrets(MembershipSettings membership)
    {
        bool isPostgreSql = membership.Provider == MembershipProvider.PostgreSql;
        string[] known = isPostgreSql ? ["Password", "SSL Password"] : ["Password"];
        DbConnectionStringBuilder connection;
        try
        {
            connection = isPostgreSql
                ? new NpgsqlConnectionStringBuilder(membership.Connection)
                : new SqliteConnectionStringBuilder(membership.Connection);
        }
        catch (ArgumentException)
        {
            return Hidden;
        }

        string[] secrets = [.. known.Where(key => connection.TryGetValue(key, out object? value) && value is string { Length: > 0 })];
        foreach (string key in secrets)
        {
            connection[key] = Hidden;
        }

        return secrets.Length == 0 ? membership.Connection : connection.ConnectionString;
    }
}
