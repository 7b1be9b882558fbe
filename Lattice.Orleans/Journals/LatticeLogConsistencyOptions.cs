using Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>Options of a log-consistency provider.</summary>
public sealed class LatticeLogConsistencyOptions : LatticeProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>Number of events after which a grain's state is saved. An activation reads that, and the later events.</summary>
    public int SnapshotInterval { get; set; } = 1000;

    /// <summary>
    /// Names the version of the code that applies events. Snapshots of another version are ignored. Null: every change of the assemblies
    /// with the grain, its state or its events is another version.
    /// </summary>
    public string? SnapshotVersion { get; set; }

    /// <summary>Whether a grain without a journal looks for a log of Orleans' LogStorage in its grain storage to begin with.</summary>
    public bool ContinueLogStorage { get; set; } = true;

    /// <summary>Whether events and snapshots of 1 KiB and more are compressed.</summary>
    public bool Compress { get; set; }

    /// <summary>Serializer of events and states. By default, the silo's <see cref="IGrainStorageSerializer"/>, which writes JSON.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <inheritdoc/>
    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotInterval, 1);
    }
}
