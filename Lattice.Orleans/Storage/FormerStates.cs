using System.Buffers.Binary;
using System.Data.Common;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Storage;

/// <summary>Finds the grains in the tables of Orleans' providers, and reads the state of each, which copies it.</summary>
internal sealed class FormerStates(LatticeGrainStorage storage)
{
    private const int Concurrency = 32;

    private static readonly MethodInfo Read = typeof(FormerStates).GetMethod(
        nameof(ReadAsync),
        BindingFlags.NonPublic | BindingFlags.Instance
    )!;

    public Task<CopiedStates> CopyAsync(DbConnection database, CancellationToken cancellation) =>
        CopyAsync(ListAsync(database, cancellation), cancellation);

    /// <summary>A key is <c>SERVICE/state/TYPE/KEY/STATE</c>.</summary>
    public Task<CopiedStates> CopyAsync(IAsyncEnumerable<string> keys, CancellationToken cancellation)
    {
        string prefix = $"{storage.States.Service}/state/";
        return CopyAsync(
            keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Select(key => Parse(key[prefix.Length..])),
            cancellation
        );

        (StateKind, GrainId)? Parse(string key) =>
            storage
                .States.Kinds.Where(kind =>
                    key.StartsWith($"{kind.Grain}/", StringComparison.Ordinal) && key.EndsWith($"/{kind.Name}", StringComparison.Ordinal)
                )
                .MaxBy(kind => kind.Name.Length)
                is { } found
                ? (found, GrainId.Parse(key[..^(found.Name.Length + 1)]))
                : null;
    }

    private static IdSpan KeyOf(Type grain, long first, long second, string? text)
    {
        if (grain.IsAssignableTo(typeof(IGrainWithIntegerKey)) || grain.IsAssignableTo(typeof(IGrainWithIntegerCompoundKey)))
        {
            return GrainIdKeyExtensions.CreateIntegerKey(second, text);
        }

        byte[] bytes = new byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, first);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), second);
        bool isGuid = grain.IsAssignableTo(typeof(IGrainWithGuidKey)) || grain.IsAssignableTo(typeof(IGrainWithGuidCompoundKey));

        // The provider stores a text as a number if it looks like one.
        return isGuid || first != 0 ? GrainIdKeyExtensions.CreateGuidKey(new Guid(bytes), text)
            : second != 0 || string.IsNullOrEmpty(text) ? GrainIdKeyExtensions.CreateIntegerKey(second, text)
            : IdSpan.Create(text);
    }

    /// <summary>The table has the name of a state, but not the type of its grain.</summary>
    private async IAsyncEnumerable<(StateKind, GrainId)?> ListAsync(
        DbConnection database,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using DbCommand query = database.CreateCommand();
        query.CommandText =
            "SELECT ServiceId, GrainTypeString, GrainIdN0, GrainIdN1, GrainIdExtensionString FROM OrleansStorage "
            + "WHERE PayloadBinary IS NOT NULL";
        query.CommandTimeout = 0;
        using DbDataReader rows = await query.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        while (await rows.ReadAsync(cancellation).ConfigureAwait(false))
        {
            if (rows.GetString(0) != storage.States.Service)
            {
                continue;
            }

            (string name, long first, long second) = (rows.GetString(1), NumberOf(rows[2]), NumberOf(rows[3]));
            yield return storage.States.Kinds.Where(kind => kind.Name == name).ToArray() switch
            {
                [] => null,
                [var only] => (only, GrainId.Create(only.Grain, KeyOf(only.Class, first, second, rows[4] as string))),
                var several => throw new InvalidOperationException(
                    $"The classes {string.Join(" and ", several.Select(kind => kind.Class.Name))} both have a state '{name}'. "
                        + "The table does not say to which of them a row belongs. Call each of these grains once instead."
                ),
            };
        }

        static long NumberOf(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);
    }

    private async Task<CopiedStates> CopyAsync(IAsyncEnumerable<(StateKind Kind, GrainId Grain)?> found, CancellationToken cancellation)
    {
        (long states, long unknown) = storage.HasFormer ? (0, 0) : throw new InvalidOperationException("The storage has no MoveFrom.");
        await Parallel
            .ForEachAsync(
                found,
                new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellation },
                async (state, token) =>
                {
                    if (state is not var (kind, grain))
                    {
                        Interlocked.Increment(ref unknown);
                    }
                    else if (
                        await ((Task<bool>)Read.MakeGenericMethod(kind.State).Invoke(this, [kind.Name, grain, token])!).ConfigureAwait(
                            false
                        )
                    )
                    {
                        Interlocked.Increment(ref states);
                    }
                }
            )
            .ConfigureAwait(false);
        return new CopiedStates(states, unknown);
    }

    private async Task<bool> ReadAsync<T>(string name, GrainId grain, CancellationToken cancellation)
    {
        var state = new GrainState<T>();
        await storage.ReadStateAsync(name, grain, state, cancellation).ConfigureAwait(false);
        return state.RecordExists;
    }
}
