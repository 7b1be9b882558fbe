using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>
/// Reads and writes the records of a cluster. <see cref="LatticeClient"/> implements it. Services that depend on this interface
/// can be tested without a cluster.
/// </summary>
/// <remarks>
/// The overloads for text call those for bytes, so a test double implements only the latter. Later versions may add members, always
/// with an implementation.
/// </remarks>
public interface ILatticeClient
{
    /// <summary>Reads a record. Returns null if it does not exist.</summary>
    /// <exception cref="LatticeException">The read failed.</exception>
    Task<LatticeRecord?> GetAsync(
        ReadOnlyMemory<byte> key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    );

    /// <inheritdoc cref="GetAsync(ReadOnlyMemory{byte}, ReadConsistency, CancellationToken)"/>
    Task<LatticeRecord?> GetAsync(
        string key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => GetAsync(Encoding.UTF8.GetBytes(key), consistency, cancellation);

    /// <summary>Sets a record, whether it exists or not.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="timeToLive">
    /// Time until the record expires, at least 1 ms. Null or more than 1,000 years (<see cref="TimeSpan.MaxValue"/>): it never
    /// expires.
    /// </param>
    /// <param name="cancellation">Stops waiting. The write may still be applied.</param>
    /// <returns>The new revision of the record.</returns>
    /// <exception cref="LatticeException">
    /// The write failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    Task<ulong> PutAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    );

    /// <inheritdoc cref="PutAsync(ReadOnlyMemory{byte}, ReadOnlyMemory{byte}, TimeSpan?, CancellationToken)"/>
    Task<ulong> PutAsync(string key, string value, TimeSpan? timeToLive = null, CancellationToken cancellation = default) =>
        PutAsync(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), timeToLive, cancellation);

    /// <summary>Deletes a record.</summary>
    /// <returns>Whether the record existed.</returns>
    /// <exception cref="LatticeException">
    /// The write failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default);

    /// <inheritdoc cref="DeleteAsync(ReadOnlyMemory{byte}, CancellationToken)"/>
    Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => DeleteAsync(Encoding.UTF8.GetBytes(key), cancellation);

    /// <summary>
    /// Sets a record if it is in the expected state. A test double decides that with <see cref="Expected.IsMetBy"/>.
    /// </summary>
    /// <exception cref="LatticeException">
    /// The write failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    Task<CompareAndSetResult> CompareAndSetAsync(
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    );

    /// <inheritdoc cref="CompareAndSetAsync(ReadOnlyMemory{byte}, Expected, ReadOnlyMemory{byte}, TimeSpan?, CancellationToken)"/>
    Task<CompareAndSetResult> CompareAndSetAsync(
        string key,
        Expected expected,
        string value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => CompareAndSetAsync(Encoding.UTF8.GetBytes(key), expected, Encoding.UTF8.GetBytes(value), timeToLive, cancellation);

    /// <summary>
    /// Runs a transaction: if all conditions hold, all operations are applied atomically, else none. Transactions are strictly
    /// serializable. One with keys in several groups takes several round trips; keys with the same tag are always in one group.
    /// </summary>
    /// <returns>Whether the operations were applied or which condition failed, and the records that were read.</returns>
    /// <exception cref="LatticeException">
    /// The transaction failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default);

    /// <summary>
    /// Reads the records of a key range from all groups, in the order of their keys. Records are read in pages. Each page is a
    /// consistent snapshot of one group; different pages and groups may show different moments.
    /// </summary>
    /// <param name="from">First key, inclusive. Empty: from the first record.</param>
    /// <param name="to">Last key, exclusive. Empty: to the last record.</param>
    /// <param name="keysOnly">Whether to omit the values.</param>
    /// <param name="consistency">Consistency of each page.</param>
    /// <param name="cancellation">Ends the scan.</param>
    /// <exception cref="LatticeException">A page could not be read.</exception>
    IAsyncEnumerable<ScannedRecord> ScanAsync(
        ReadOnlyMemory<byte> from = default,
        ReadOnlyMemory<byte> to = default,
        bool keysOnly = false,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    );

    /// <summary>Reads the records whose keys begin with a prefix, in the order of their keys.</summary>
    IAsyncEnumerable<ScannedRecord> ScanPrefixAsync(string prefix, CancellationToken cancellation = default)
    {
        byte[] from = Encoding.UTF8.GetBytes(prefix);
        return ScanAsync(from, LatticeClient.EndOfPrefix(from), cancellation: cancellation);
    }

    /// <summary>
    /// Delivers the changes of a key range: each once, and those of a key in order. Once it has begun, a watch waits while the cluster is
    /// unavailable. A slow reader delays no other client.
    /// </summary>
    /// <param name="range">The keys.</param>
    /// <param name="after">Position of an earlier watch of these keys. Null: the watch begins when it is enumerated.</param>
    /// <param name="options">Additional contents.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="LatticeWatchExpiredException">The cluster no longer has the next changes.</exception>
    /// <exception cref="LatticeException">The watch could not begin, or the cluster rejects this client.</exception>
    /// <exception cref="ArgumentException">The range is empty, or the token does not cover it.</exception>
    IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => throw NotImplemented();

    /// <summary>Returns the present position. A watch after it gets every write that begins after this call has returned.</summary>
    /// <exception cref="LatticeException">The read failed.</exception>
    Task<WatchToken> GetWatchTokenAsync(KeyRange range, CancellationToken cancellation = default) => throw NotImplemented();

    /// <summary>Creates a lease, and returns its id for <see cref="Operation.PutWithLease"/>.</summary>
    /// <param name="timeToLive">Time until the lease ends unless it is renewed, from 1 ms to 365 days.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="LatticeException">The write failed.</exception>
    Task<ulong> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellation = default) => throw NotImplemented();

    /// <summary>Restarts the time to live of a lease, with one small write for all its records. Returns false if it has ended.</summary>
    /// <exception cref="LatticeException">The write failed.</exception>
    Task<bool> RenewLeaseAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation = default) => throw NotImplemented();

    /// <summary>Ends a lease, and deletes its records: up to 1,000 in one transaction. Returns false if it had already ended.</summary>
    /// <exception cref="LatticeException">The write failed.</exception>
    Task<bool> RevokeLeaseAsync(ulong lease, CancellationToken cancellation = default) => throw NotImplemented();

    /// <summary>Reads a lease. Returns null if it has ended.</summary>
    /// <exception cref="LatticeException">The read failed.</exception>
    Task<LeaseInfo?> GetLeaseAsync(ulong lease, CancellationToken cancellation = default) => throw NotImplemented();

    private NotSupportedException NotImplemented([CallerMemberName] string method = "") =>
        new($"{GetType().Name} does not implement {method}.");
}
