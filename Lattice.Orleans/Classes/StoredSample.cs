using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Reads the first values of a kind that the layout does not have yet. Version 0.6.0 has stored no classes, so only its values can show
/// that a member has changed its name.
/// </summary>
internal sealed class StoredSample(ILatticeClient lattice, string service, ExactJson json, IClassHistory history)
{
    private const int Records = 20;

    private readonly StateParts _parts = new(RecordKey.Prefix(service, Folders.StateParts));

    /// <summary>Returns what the application has to declare first.</summary>
    public async Task<string[]> CheckAsync(StoredKind kind, CancellationToken cancellation)
    {
        RecordPage page = await lattice
            .ScanPageAsync(KeyRange.Prefix(kind.PrefixIn(service)), Records, cancellation: cancellation)
            .ConfigureAwait(false);
        HashSet<string> conflicts = [];
        foreach (ScannedRecord found in page.Records.Where(found => StoredKind.IsValue(kind.Folder, found.KeyText)))
        {
            try
            {
                await ReadAsync(found, kind.Stored, cancellation).ConfigureAwait(false);
            }
            catch (UndeclaredChangeException e)
            {
                conflicts.Add(e.Message);
            }
            catch (Exception e) when (e is not (LatticeException or OperationCanceledException))
            {
                // One damaged state must not keep the silo from starting. Its grain gets the error.
            }
        }

        return [.. conflicts];
    }

    private async Task ReadAsync(ScannedRecord found, Type type, CancellationToken cancellation)
    {
        (_, ReadOnlyMemory<byte>? stored) = await _parts
            .ReadAsync(lattice, found.Key.ToArray(), found.Record, cancellation)
            .ConfigureAwait(false);
        if (stored is { } bytes && ExactJson.IsExact(bytes.Span))
        {
            json.Deserialize(new BinaryData(bytes), type, application: null, history, new ReadFindings());
        }
    }
}
