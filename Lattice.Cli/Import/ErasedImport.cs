using System.Collections.Concurrent;
using System.Globalization;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Silo.Records;

namespace Lattice.Cli.Import;

/// <summary>Keeps the grains that the cluster has erased out of an import. A file does not say whether it is older than that.</summary>
/// <param name="client">A client of the cluster.</param>
/// <param name="file">Name of the file, for the list.</param>
/// <param name="list">Receives a line for each record that is left out. Thread-safe.</param>
internal sealed class ErasedImport(ILatticeClient client, string file, TextWriter list)
{
    private readonly ConcurrentDictionary<string, Task<ErasedData>> _erased = new(StringComparer.Ordinal);
    private long _skipped;

    public long Skipped => Interlocked.Read(ref _skipped);

    /// <summary>Returns what may be written of a record; null if nothing. A stream's subscribers only lose the erased ones.</summary>
    public async ValueTask<ImportRecord?> FilterAsync(ImportRecord record)
    {
        if (RecordOwner.Of(record.Key, record.Value) is not { } owner)
        {
            return record;
        }

        ErasedData erased = await _erased.GetOrAdd(owner.Service, ReadErasedAsync);
        if (erased.RestOf(record.Key, record.Value) is { } rest)
        {
            return rest.Span.SequenceEqual(record.Value) ? record : record with { Value = rest.ToArray() };
        }

        Interlocked.Increment(ref _skipped);
        await list.WriteLineAsync(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{file}:{record.Line}: '{ByteText.Escape(record.Key)}' belongs to an erased grain."
            )
        );
        return null;
    }

    private async Task<ErasedData> ReadErasedAsync(string service)
    {
        try
        {
            Erasure[] erasures = await new ErasureMarks(client, service).ReadAllAsync(ReadConsistency.Linearizable, CancellationToken.None);
            return new ErasedData(erasures.Select(erasure => erasure.Hash));
        }
        catch (LatticeAccessException e) when (e.Refusal == AccessRefusal.OutsideGrant)
        {
            string name = ByteText.Excerpt(service);
            throw new LatticeAccessException(
                e.Refusal,
                $"The file may have erased grains. To leave them out, the token has to read '{name}/{Folders.Erasures}/'. "
                    + "If these are no records of an Orleans application, add --allow-erased.",
                e
            );
        }
    }
}
