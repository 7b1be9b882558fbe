using System.Text.RegularExpressions;
using Npgsql;

namespace Lattice.Cli.Mirror;

/// <summary>The database and the schema of a mirror.</summary>
/// <param name="ConnectionString">May have a password, so no message shows it.</param>
/// <param name="Schema">A name as <see cref="PlainName"/> returns it.</param>
/// <param name="Name">The mirror's name in the cluster's status, unless the operator gives one.</param>
internal sealed partial record MirrorTarget(string ConnectionString, string Schema, string Name)
{
    // PostgreSQL cuts names at 63 bytes. The rest is left for suffixes.
    private const int MaxNameLength = 50;

    // A statement that waits for the lock of an 'alter table' is repeated in a new session after this time.
    private const int CommandTimeoutSeconds = 120;

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OtherCharacters { get; }

    /// <exception cref="CommandFailedException">The connection string or the schema is invalid.</exception>
    public static MirrorTarget Of(string? connectionString, string schema)
    {
        if (schema != PlainName(schema, fallback: "mirror"))
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"--schema needs a name of up to {MaxNameLength} lowercase letters and digits, with single underscores between them."
            );
        }

        NpgsqlConnectionStringBuilder settings = Parse(connectionString);
        (settings.Pooling, settings.CommandTimeout) = (false, CommandTimeoutSeconds);
        settings.ApplicationName ??= "lattice mirror";
        return new MirrorTarget(settings.ConnectionString, schema, $"{settings.Database}.{schema}");
    }

    /// <summary>Turns any text into a name that is safe between quotes, and that reports need not quote unless SQL reserves it.</summary>
    public static string PlainName(string text, string fallback)
    {
        string name = OtherCharacters.Replace(text.ToLowerInvariant(), "_").TrimStart('_');
        name = name[..Math.Min(name.Length, MaxNameLength)].TrimEnd('_');
        return name.Length == 0 ? fallback : name;
    }

    private static NpgsqlConnectionStringBuilder Parse(string? connectionString)
    {
        try
        {
            // A string in the form of psql, with spaces, would count as one long name of a host.
            var settings = new NpgsqlConnectionStringBuilder(connectionString);
            if (settings is { Host: [_, ..] host, Database: [_, ..] } && !host.Contains('=', StringComparison.Ordinal))
            {
                return settings;
            }
        }
        catch (Exception e) when (e is ArgumentException or KeyNotFoundException or FormatException or OverflowException)
        {
            // Its message may quote the password.
        }

        throw new CommandFailedException(
            ExitCodes.Usage,
            "--to needs a connection string of Npgsql with a host and a database, such as \"Host=reports;Database=shop;Username=mirror\". "
                + "It takes no URL. The password comes from PGPASSWORD, or from the file ~/.pgpass or PGPASSFILE."
        );
    }
}
