using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Moves;

/// <summary>Reads the tables of Orleans' ADO.NET providers. The queries have no parameters, whose syntax varies by database.</summary>
internal sealed class AdoNetStore(DbConnection database, Func<AmbiguousState, GrainId?>? identify) : FormerStore
{
    private const string States =
        "SELECT ServiceId, GrainTypeString, GrainIdN0, GrainIdN1, GrainIdExtensionString, PayloadBinary FROM OrleansStorage";

    // The script that creates the table of reminders adds this row.
    private const string ReminderScript = "SELECT QueryKey FROM OrleansQuery WHERE QueryKey = 'UpsertReminderRowKey'";
    private const string ServicesWithReminders = "SELECT DISTINCT ServiceId FROM OrleansRemindersTable";

    internal override async IAsyncEnumerable<FormerItem> ListAsync(
        string service,
        MovedKinds kinds,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ILookup<string, StateKind> byName = kinds.ByName();
        await foreach (DbDataReader row in QueryAsync(States, cancellation).ConfigureAwait(false))
        {
            (string name, byte[]? payload) = (row.GetString(1), row[5] as byte[]);
            var key = new AdoNetKey(NumberOf(row[2]), NumberOf(row[3]), row[4] as string ?? "");
            if (row.GetString(0) == service)
            {
                yield return payload is null
                    ? new FormerItem.Row(name, key, [], IsCleared: true)
                    : Identify(name, key, payload, [.. byName[name].Where(kind => kinds.CanHave(kind, key))]);
            }
            else if (payload is not null)
            {
                yield return new FormerItem.Other();
            }
        }

        if (
            await QueryAsync(ReminderScript, cancellation).AnyAsync(cancellation).ConfigureAwait(false)
            && await QueryAsync(ServicesWithReminders, cancellation)
                .AnyAsync(row => row.GetString(0) == service, cancellation)
                .ConfigureAwait(false)
        )
        {
            yield return new FormerItem.Reminders();
        }
    }

    private static long NumberOf(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    /// <summary>Returns the full name of the class that Orleans' JSON serializer has noted; null for other formats.</summary>
    private static string? ClassOf(byte[] payload)
    {
        try
        {
            using var json = JsonDocument.Parse(payload);
            return
                json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("$type", out JsonElement type)
                && TypeName.TryParse(type.ToString(), out TypeName? name)
                ? name.FullName
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private FormerItem Identify(string name, AdoNetKey key, byte[] payload, StateKind[] kinds)
    {
        if (kinds.Length > 1 && ClassOf(payload) is { } stored && Array.Find(kinds, kind => kind.State.FullName == stored) is { } named)
        {
            kinds = Array.FindAll(kinds, kind => kind.State.IsAssignableFrom(named.State));
        }

        (GrainId Grain, bool IsOnlySpelling)[] found =
        [
            .. kinds.SelectMany(
                kind => key.KeysOf(kind.Class),
                (kind, spelled) => (GrainId.Create(kind.Grain, spelled.Key), spelled.IsOnlySpelling)
            ),
        ];
        if (found is [(var only, IsOnlySpelling: true)])
        {
            return new FormerItem.State(new StateId(name, only));
        }

        GrainId[] candidates = [.. found.Select(candidate => candidate.Grain)];
        if (candidates.Length == 0 || identify?.Invoke(new AmbiguousState(name, candidates, new BinaryData(payload))) is not { } chosen)
        {
            return new FormerItem.Row(name, key, candidates, IsCleared: false);
        }

        if (AdoNetKey.Of(chosen) != key)
        {
            throw new InvalidOperationException(
                $"The function 'identify' has returned {chosen} for a row that this grain does not read. Return one of "
                    + $"{string.Join(", ", candidates)}, with the key's original case and leading zeros, or null."
            );
        }

        return new FormerItem.State(new StateId(name, chosen));
    }

    [SuppressMessage("Security", "CA2100", Justification = "All queries are constants.")]
    private async IAsyncEnumerable<DbDataReader> QueryAsync(string text, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using DbCommand query = database.CreateCommand();
        (query.CommandText, query.CommandTimeout) = (text, 0);
        using DbDataReader rows = await query.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        while (await rows.ReadAsync(cancellation).ConfigureAwait(false))
        {
            yield return rows;
        }
    }
}
