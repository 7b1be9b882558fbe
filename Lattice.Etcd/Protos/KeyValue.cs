using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Lattice.Etcd.Protos;

/// <summary>A version in memory has a hash, which is checked before the version is served, compared or stored again.</summary>
internal sealed partial class KeyValue
{
    /// <summary>Set by <see cref="Seal"/>. It is the same on all nodes, and no part of the message.</summary>
    public ulong Hash { get; private set; }

    public void Seal() => Hash = ComputeHash();

    /// <exception cref="DamagedMemoryException">The version has changed since <see cref="Seal"/>.</exception>
    public KeyValue Checked() =>
        Hash == ComputeHash()
            ? this
            : throw new DamagedMemoryException($"The etcd key of revision {ModRevision} has changed in memory: its hash does not match.");

    // Stored digests depend on this function.
    private ulong ComputeHash()
    {
        ulong key = XxHash3.HashToUInt64(Key.Span);
        ReadOnlySpan<long> fields = [CreateRevision, ModRevision, Version, Lease, (long)key];
        return XxHash3.HashToUInt64(Value.Span, (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(fields)));
    }
}

/// <summary>This node's copy of the key space is wrong. The journal is not affected.</summary>
internal sealed class DamagedMemoryException(string message) : Exception(message);
