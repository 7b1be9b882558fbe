using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Npgsql;

namespace Lattice.Cli.Mirror;

/// <summary>
/// One session of PostgreSQL. The lock that makes a process the writer ends with the session, and so do its uncommitted rows. A former
/// writer therefore cannot write. Names in the statements are made by <see cref="MirrorSchema"/>, and all data is in parameters.
/// </summary>
internal sealed class MirrorDatabase(NpgsqlConnection connection, string schema, CancellationToken cancellation) : IAsyncDisposable
{
    // The first version with idle_session_timeout.
    private const int OldestVersion = 14;

    // The server ends the session of a writer that hangs or has lost its network, so that another one takes over.
    // Tables grow faster than their statistics, and every statement is meant to use an index.
    private const string Settings = """
        set idle_session_timeout = '30s';
        set idle_in_transaction_session_timeout = '30s';
        set default_transaction_isolation = 'read committed';
        set enable_seqscan = off;
        set enable_hashjoin = off;
        set enable_mergejoin = off;
        set jit = off
        """;

    public string Schema => schema;

    /// <exception cref="CommandFailedException">The server cannot hold a mirror.</exception>
    public static async Task<MirrorDatabase> OpenAsync(MirrorTarget target, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(target.ConnectionString);
        var database = new MirrorDatabase(connection, target.Schema, cancellation);
        try
        {
            await connection.OpenAsync(cancellation);
            if (connection.PostgreSqlVersion.Major < OldestVersion || connection.PostgresParameters["server_encoding"] != "UTF8")
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"A mirror needs PostgreSQL {OldestVersion} or later, and a database with the encoding UTF8."
                );
            }

            await database.ExecuteAsync(Settings);
            return database;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the quoted name of a table or view in the mirror's schema.</summary>
    public string Quote(string relation) => $"\"{schema}\".\"{relation}\"";

    public Task<bool> TryLockAsync() => ReadOneAsync<bool>("select pg_try_advisory_lock(hashtext('lattice mirror'), hashtext($1))", schema);

    public Task<bool> HasAsync(string relation) => ReadOneAsync<bool>("select to_regclass($1) is not null", Quote(relation));

    public ValueTask<NpgsqlTransaction> BeginAsync() => connection.BeginTransactionAsync(cancellation);

    public async Task ExecuteAsync(string sql, params IEnumerable<object> parameters)
    {
        await using NpgsqlCommand command = CreateCommand(sql, parameters);
        await command.ExecuteNonQueryAsync(cancellation);
    }

    public async Task<T> ReadOneAsync<T>(string sql, params IEnumerable<object> parameters) =>
        (await ReadAsync(sql, row => row.GetFieldValue<T>(0), parameters))[0];

    public async Task<List<T>> ReadAsync<T>(string sql, Func<DbDataReader, T> read, params IEnumerable<object> parameters)
    {
        await using NpgsqlCommand command = CreateCommand(sql, parameters);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellation);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellation))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    [SuppressMessage("Security", "CA2100", Justification = "See the summary of the class.")]
    private NpgsqlCommand CreateCommand(string sql, IEnumerable<object> parameters)
    {
        var command = new NpgsqlCommand(sql, connection);
        foreach (object value in parameters)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        }

        return command;
    }
}
