using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Storage;

/// <summary>Says which version of a state was copied from the former storage.</summary>
/// <param name="Name">Name of the state.</param>
/// <param name="Grain">The grain that got it.</param>
/// <param name="ETag">Its ETag in the former storage.</param>
/// <param name="IsFaithful">Whether the copy was read back with the same fields.</param>
internal sealed record CopyReceipt(string Name, string Grain, string? ETag, bool IsFaithful);

/// <summary>
/// The records <c>SERVICE/moved/states/{ROW}/GRAIN</c>, each written in one commit with a copied state. Without them, a comparison could
/// not tell in which storage a state has changed. ROW is a hash of what an ADO.NET table knows about the state, so a row finds its grains.
/// </summary>
internal sealed class CopyReceipts(StateRecords states)
{
    private readonly byte[] _prefix = RecordKey.Prefix(states.Service, Folders.Moved, "states");

    public Operation Put(StateId id, CopyReceipt receipt) =>
        Operation.Put(KeyOf(id), JsonSerializer.SerializeToUtf8Bytes(receipt, ReceiptJson.Default.CopyReceipt));

    public async Task<CopyReceipt?> ReadAsync(StateId id, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        return await lattice.GetAsync(KeyOf(id), cancellation: cancellation).ConfigureAwait(false) is { } record ? Decode(record) : null;
    }

    /// <summary>Returns the grains that have copied a row.</summary>
    public async Task<GrainId[]> FindGrainsAsync(string name, AdoNetKey key, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        KeyRange range = KeyRange.Prefix(PrefixOf(name, key));
        return await lattice
            .ScanAsync(range.From, range.To, cancellation: cancellation)
            .Select(found => GrainId.Parse(Decode(found.Record).Grain))
            .ToArrayAsync(cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Lists the copied states of all storages that use this cluster.</summary>
    public async IAsyncEnumerable<StateId> ListAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        await foreach (
            ScannedRecord found in lattice.ScanAsync(_prefix, KeyRange.Prefix(_prefix).To, cancellation: cancellation).ConfigureAwait(false)
        )
        {
            CopyReceipt receipt = Decode(found.Record);
            yield return new StateId(receipt.Name, GrainId.Parse(receipt.Grain));
        }
    }

    private static CopyReceipt Decode(LatticeRecord record) =>
        JsonSerializer.Deserialize(record.Value.Span, ReceiptJson.Default.CopyReceipt)!;

    private byte[] KeyOf(StateId id) => GrainKeys.Of(PrefixOf(id.Name, AdoNetKey.Of(id.Grain)), id.Grain);

    private byte[] PrefixOf(string name, AdoNetKey key)
    {
        string row = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name}\0{key}")), 0, 16);
        return [.. _prefix, .. Encoding.ASCII.GetBytes($"{{{row}}}/")];
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(CopyReceipt))]
internal sealed partial class ReceiptJson : JsonSerializerContext;
