namespace Lattice.Etcd.Mvcc;

/// <summary>An immutable copy of a store.</summary>
internal sealed record StoreImage(StoreState State, Lease[] Leases, KeyValue[] Versions, ulong Digest)
{
    private const int PartBytes = 256 << 10;
    private const int LeasesPerPart = 4096;

    public IEnumerable<ImagePart> Parts()
    {
        var empty = new ImagePart
        {
            Revision = State.Revision,
            Compacted = State.Compacted,
            Alarm = State.Alarm,
            Digest = Digest,
        };
        if (State.Users != Users.None)
        {
            yield return new ImagePart(empty) { Auth = State.Users.State };
        }

        foreach (Lease[] leases in Leases.Chunk(LeasesPerPart))
        {
            yield return new ImagePart(empty) { Leases = { leases } };
        }

        (ImagePart part, int bytes) = (empty.Clone(), 0);
        foreach (KeyValue version in Versions)
        {
            part.Versions.Add(version);
            bytes += VersionIndex.SizeOf(version);
            if (bytes >= PartBytes)
            {
                yield return part;
                (part, bytes) = (empty.Clone(), 0);
            }
        }

        yield return part;

        // After the parts are encoded, and before the image replaces the records from which all nodes can load the right keys.
        Checked();
    }

    /// <summary>Checks the hash of each version, and that the newest ones add up to the digest that the nodes have compared.</summary>
    /// <exception cref="DamagedMemoryException">They do not.</exception>
    public StoreImage Checked()
    {
        var newest = new Dictionary<ByteString, ulong>(KeyComparer.Instance);
        foreach (KeyValue version in Versions)
        {
            newest[version.Key] = version.Checked().Version > 0 ? version.Hash : 0;
        }

        return newest.Values.Aggregate(0UL, static (sum, hash) => sum + hash) == Digest
            ? this
            : throw new DamagedMemoryException($"The etcd keys in memory do not have the digest of revision {State.Revision}.");
    }
}
