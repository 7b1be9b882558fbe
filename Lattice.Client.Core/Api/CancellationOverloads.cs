using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>The methods of <see cref="ILatticeClient"/> with a cancellation token right after their required arguments.</summary>
/// <remarks>
/// As methods of the interface, they would make existing calls such as <c>GetAsync(key, default)</c> ambiguous. The compiler considers an
/// extension method only if no method of the interface fits.
/// </remarks>
public static class CancellationOverloads
{
    /// <summary>Reads a record, linearizably. Returns null if it does not exist.</summary>
    public static Task<LatticeRecord?> GetAsync(this ILatticeClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation) =>
        client.GetAsync(key, ReadConsistency.Linearizable, cancellation);

    /// <inheritdoc cref="GetAsync(ILatticeClient, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<LatticeRecord?> GetAsync(this ILatticeClient client, string key, CancellationToken cancellation) =>
        client.GetAsync(key, ReadConsistency.Linearizable, cancellation);

    /// <summary>Sets a record that does not expire, and returns its new revision.</summary>
    public static Task<ulong> PutAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellation
    ) => client.PutAsync(key, value, timeToLive: null, cancellation);

    /// <inheritdoc cref="PutAsync(ILatticeClient, ReadOnlyMemory{byte}, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<ulong> PutAsync(this ILatticeClient client, string key, string value, CancellationToken cancellation) =>
        client.PutAsync(key, value, timeToLive: null, cancellation);

    /// <summary>Sets a record that does not expire, if the record is in the expected state.</summary>
    public static Task<CompareAndSetResult> CompareAndSetAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellation
    ) => client.CompareAndSetAsync(key, expected, value, timeToLive: null, cancellation);

    /// <inheritdoc cref="CompareAndSetAsync(ILatticeClient, ReadOnlyMemory{byte}, Expected, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<CompareAndSetResult> CompareAndSetAsync(
        this ILatticeClient client,
        string key,
        Expected expected,
        string value,
        CancellationToken cancellation
    ) => client.CompareAndSetAsync(key, expected, value, timeToLive: null, cancellation);
}
