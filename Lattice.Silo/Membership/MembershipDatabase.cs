using System.Data.Common;
using System.Globalization;
using System.Reflection;
using Lattice.Core.Disk;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Lattice.Silo.Membership;

/// <summary>
/// Database for Orleans' membership and the state of its grains. Creates missing tables, which several nodes may do concurrently.
/// </summary>
internal static class MembershipDatabase
{
    // Key of the advisory lock that serializes nodes that start at the same time.
    private const long SetUpLock = 0x6C61747469636500;

    private const int SqliteError = 1;
    private const int SqliteCannotOpen = 14;

    /// <summary>
    /// Returns the ADO.NET invariant of the provider. For <c>System.Data.SQLite</c>, Orleans loads Microsoft.Data.Sqlite.
    /// </summary>
    public static string Invariant(MembershipProvider provider) => provider == MembershipProvider.Sqlite ? "System.Data.SQLite" : "Npgsql";

    /// <summary>Creates the tables and stored queries that Orleans needs, if they are missing.</summary>
    /// <exception cref="MembershipDatabaseException">The database is unavailable or rejects the change.</exception>
    public static async Task PrepareAsync(NodeSettings node, CancellationToken cancellation)
    {
        MembershipSettings settings = node.Membership;
        if (settings.Provider == MembershipProvider.Lattice)
        {
            return;
        }

        try
        {
            await SetUpAsync(settings, cancellation).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e
                    is DbException
                        or IOException
                        or ArgumentException
                        or System.Net.Sockets.SocketException
                        or TimeoutException
                        or UnauthorizedAccessException
            )
        {
            string what = settings.Provider == MembershipProvider.Sqlite ? "SQLite file" : "PostgreSQL database";
            throw new MembershipDatabaseException(
                $"The membership database ({what}) cannot be used: {e.Message.TrimEnd('.')}. A node needs it to start; running nodes "
                    + "continue without it. Check [membership] connection, that the database is running, and that this user "
                    + "may create tables in it.",
                e
            );
        }
    }

    /// <summary>Returns the highest generation of this node's silo in the database; 0: none, or the database is unavailable.</summary>
    /// <param name="node">Settings of the node.</param>
    /// <param name="clusterId">Orleans' id of the cluster.</param>
    internal static int LatestGeneration(NodeSettings node, string clusterId)
    {
        if (node.Membership.Provider == MembershipProvider.Lattice)
        {
            return 0;
        }

        try
        {
            using DbConnection connection = Connection(node.Membership);
            connection.Open();
            using DbCommand command = connection.CreateCommand();
            command.CommandText = "SELECT max(Generation) FROM OrleansMembershipTable WHERE DeploymentId = @cluster AND SiloName = @name;";
            foreach ((string name, string value) in new[] { ("cluster", clusterId), ("name", NodeInfo.SiloName(node.Node)) })
            {
                DbParameter parameter = command.CreateParameter();
                (parameter.ParameterName, parameter.Value) = (name, value);
                command.Parameters.Add(parameter);
            }

            return command.ExecuteScalar() is { } generation and not DBNull ? Convert.ToInt32(generation, CultureInfo.InvariantCulture) : 0;
        }
        catch (Exception e)
            when (e is DbException or IOException or ArgumentException or System.Net.Sockets.SocketException or TimeoutException)
        {
            // The tables do not exist before the first start of a cluster. Their creation reports an unavailable database.
            return 0;
        }
    }

    internal static Task SetUpAsync(MembershipSettings settings, CancellationToken cancellation) =>
        settings.Provider == MembershipProvider.Sqlite
            ? SetUpSqliteAsync(settings.Connection, cancellation)
            : SetUpPostgreSqlAsync(settings.Connection, cancellation);

    /// <summary>
    /// Returns the connection string for running silos. They must not create an empty file in place of a lost database. They must
    /// also not continue with a deleted file, which a pooled connection would keep open.
    /// </summary>
    internal static string RunningConnection(MembershipSettings settings) =>
        settings.Provider == MembershipProvider.Sqlite
            ? new SqliteConnectionStringBuilder(settings.Connection) { Mode = SqliteOpenMode.ReadWrite, Pooling = false }.ToString()
            : settings.Connection;

    /// <summary>Whether an access failed because the tables or the file do not exist. False if the database is unavailable.</summary>
    internal static bool IsMissing(Exception e) =>
        e switch
        {
            SqliteException { SqliteErrorCode: SqliteCannotOpen } => true,
            SqliteException { SqliteErrorCode: SqliteError } => e.Message.Contains("no such table", StringComparison.Ordinal),
            PostgresException { SqlState: PostgresErrorCodes.UndefinedTable } => true,
            _ => false,
        };

    /// <summary>Opens a connection without pooling, which ends when it is disposed.</summary>
    internal static async Task<DbConnection> OpenAsync(MembershipSettings settings, CancellationToken cancellation)
    {
        DbConnection connection = Connection(settings);
        try
        {
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static DbConnection Connection(MembershipSettings settings) =>
        settings.Provider == MembershipProvider.Sqlite
            ? new SqliteConnection(RunningConnection(settings))
            : new NpgsqlConnection(new NpgsqlConnectionStringBuilder(settings.Connection) { Pooling = false }.ToString());

    /// <summary>Begins a transaction that excludes all others of this kind.</summary>
    internal static async Task<DbTransaction> BeginAloneAsync(DbConnection connection, CancellationToken cancellation)
    {
        // In SQLite, the transaction takes the file's write lock immediately.
        DbTransaction transaction = await connection.BeginTransactionAsync(cancellation).ConfigureAwait(false);
        if (connection is NpgsqlConnection)
        {
            await RunAsync(connection, $"SELECT pg_advisory_xact_lock({SetUpLock});", cancellation).ConfigureAwait(false);
        }

        return transaction;
    }

    private static async Task SetUpSqliteAsync(string connectionString, CancellationToken cancellation)
    {
        if (Path.GetDirectoryName(new SqliteConnectionStringBuilder(connectionString).DataSource) is { Length: > 0 } directory)
        {
            Directory.CreateDirectory(directory);
        }

        var connection = new SqliteConnection(new SqliteConnectionStringBuilder(connectionString) { Pooling = false }.ToString());
        await using (connection.ConfigureAwait(false))
        {
            await connection.OpenAsync(cancellation).ConfigureAwait(false);

            // The file also has the incidents and operations. SQLite gives its other files the same mode.
            if (File.Exists(connection.DataSource))
            {
                OtherUsers.TryExclude(connection.DataSource);
            }

            // With a write-ahead log, readers and writers do not block each other. The file stores the mode.
            await RunAsync(connection, "PRAGMA journal_mode = WAL;", cancellation).ConfigureAwait(false);
            await RunAsync(connection, $"BEGIN IMMEDIATE;\n{Script("sqlite.sql")}\n{Script("sqlite-storage.sql")}\nCOMMIT;", cancellation)
                .ConfigureAwait(false);
        }
    }

    private static async Task SetUpPostgreSqlAsync(string connectionString, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(connectionString);
        await using (connection.ConfigureAwait(false))
        {
            await connection.OpenAsync(cancellation).ConfigureAwait(false);
            DbTransaction transaction = await BeginAloneAsync(connection, cancellation).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                await RunAsync(connection, $"{Script("postgresql.sql")}\n{Script("postgresql-storage.sql")}", cancellation)
                    .ConfigureAwait(false);
                await transaction.CommitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    private static async Task RunAsync(DbConnection connection, string text, CancellationToken cancellation)
    {
        DbCommand command = connection.CreateCommand();
        await using (command.ConfigureAwait(false))
        {
#pragma warning disable CA2100 // The text is a resource of this assembly.
            command.CommandText = text;
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync(cancellation).ConfigureAwait(false);
        }
    }

    private static string Script(string name)
    {
        using Stream stream = Assembly.GetExecutingAssembly().GetManifestResourceStream($"Lattice.Silo.Membership.{name}")
            ?? throw new InvalidOperationException($"The script {name} is missing from the assembly.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}

/// <summary>The membership database cannot be used.</summary>
internal sealed class MembershipDatabaseException(string message, Exception inner) : Exception(message, inner);
