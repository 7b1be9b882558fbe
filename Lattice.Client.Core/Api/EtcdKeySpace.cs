using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client.Core.Gateways;
using Lattice.Protocol.Calls;

namespace Lattice.Client;

/// <summary>
/// Reads and writes the keys of the etcd endpoint (<see cref="LatticeClient.Etcd"/>). All members are thread-safe and linearizable. Key and
/// value of a write may have 47 KiB together. A write is sent once: after a <see cref="LatticeTimeoutException"/>, its outcome is unknown.
/// A rejection is a <see cref="LatticeException"/> with etcd's text.
/// </summary>
public sealed class EtcdKeySpace
{
    private readonly GatewayCalls _calls;

    internal EtcdKeySpace(GatewayCalls calls) => _calls = calls;

    /// <summary>Returns a key; null if it does not exist.</summary>
    public async Task<EtcdRecord?> GetAsync(string key, CancellationToken cancellation = default) =>
        (await ReadAsync(new EtcdRead(Encoding.UTF8.GetBytes(key), [], 0), cancellation).ConfigureAwait(false)).Rows is [var row]
            ? new EtcdRecord(row)
            : null;

    /// <summary>Returns the keys with a prefix in order, all as of one revision. Fails if that is compacted during the scan.</summary>
    public async IAsyncEnumerable<EtcdRecord> ScanPrefixAsync(
        string prefix,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        // UTF-8 has no byte 255.
        byte[] first = Encoding.UTF8.GetBytes(prefix);
        EtcdRead? read = first.Length == 0 ? new([0], [0], 0) : new(first, [.. first[..^1], (byte)(first[^1] + 1)], 0);
        while (read is not null)
        {
            EtcdResult page = await ReadAsync(read, cancellation).ConfigureAwait(false);
            read = page.HasMore ? new([.. page.Rows[^1].Key, 0], read.End, read.Revision > 0 ? read.Revision : page.Revision) : null;
            foreach (EtcdRow row in page.Rows)
            {
                yield return new EtcdRecord(row);
            }
        }
    }

    /// <summary>Writes a key without a lease, and returns its revision.</summary>
    public async Task<long> PutAsync(string key, ReadOnlyMemory<byte> value, CancellationToken cancellation = default) =>
        (await WriteAsync(key, value.ToArray(), null, cancellation).ConfigureAwait(false)).Revision;

    /// <summary>Writes a key if it has this <see cref="EtcdRecord.ModRevision"/>, or for 0 if it does not exist.</summary>
    /// <returns>Whether the key was written.</returns>
    public async Task<bool> CompareAndSetAsync(
        string key,
        long modRevision,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellation = default
    ) => (await WriteAsync(key, value.ToArray(), modRevision, cancellation).ConfigureAwait(false)).HasChanged;

    /// <summary>Deletes a key, and returns whether it existed.</summary>
    public async Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) =>
        (await WriteAsync(key, null, null, cancellation).ConfigureAwait(false)).HasChanged;

    /// <summary>
    /// Discards the history before a revision, and lets a key space that had reached its quota accept puts again. Needs nodes of version
    /// 0.4.0.
    /// </summary>
    /// <param name="revision">Oldest revision that stays readable; 0: the current one.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task CompactAsync(long revision = 0, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revision);
        Accepted(await _calls.CallAsync(AdminCalls.CompactEtcd, new EtcdCompaction(revision), cancellation).ConfigureAwait(false));
    }

    private static EtcdResult Accepted(EtcdResult result)
    {
        if (result.Rejection is not { } reason)
        {
            return result;
        }

        // etcd has one error for a full disk and for its quota.
        string message = $"The request was rejected ({reason}). Nothing was done.";
        throw reason.EndsWith("database space exceeded", StringComparison.Ordinal)
            ? new LatticeDiskFullException(message)
            : new LatticeException(message);
    }

    private async Task<EtcdResult> ReadAsync(EtcdRead read, CancellationToken cancellation) =>
        Accepted(await _calls.CallAsync(AdminCalls.ReadEtcd, read, cancellation).ConfigureAwait(false));

    private async Task<EtcdResult> WriteAsync(string key, byte[]? value, long? expected, CancellationToken cancellation)
    {
        var write = new EtcdWrite(Encoding.UTF8.GetBytes(key), value, expected);
        return Accepted(await _calls.CallOnceAsync(AdminCalls.WriteEtcd, write, cancellation).ConfigureAwait(false));
    }
}

/// <summary>A key of the etcd key space, as read.</summary>
public sealed class EtcdRecord
{
    private readonly EtcdRow _row;

    internal EtcdRecord(EtcdRow row) => _row = row;

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key => _row.Key;

    /// <summary>The value.</summary>
    public ReadOnlyMemory<byte> Value => _row.Value;

    /// <summary>The value as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(_row.Value);

    /// <summary>Revision at which the key was created.</summary>
    public long CreateRevision => _row.CreateRevision;

    /// <summary>Revision of the key's last change.</summary>
    public long ModRevision => _row.ModRevision;

    /// <summary>Number of writes since the key was created, from 1.</summary>
    public long Version => _row.Version;

    /// <summary>Id of the key's lease; 0 if it has none.</summary>
    public long Lease => _row.Lease;
}
