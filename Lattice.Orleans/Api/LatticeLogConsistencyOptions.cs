using Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>Options of a log-consistency provider.</summary>
public sealed class LatticeLogConsistencyOptions : LatticeProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>Number of events after which a grain's state is saved. An activation reads that, and the later events.</summary>
    public int SnapshotInterval { get; set; } = 1000;

    /// <summary>
    /// Names the version of the code that applies events. Snapshots of another version are ignored. Null: every change of an assembly of
    /// the application is another version.
    /// </summary>
    public string? SnapshotVersion { get; set; }

    /// <summary>Whether a grain without a journal looks for a log of Orleans' LogStorage in its grain storage to begin with.</summary>
    public bool ContinueLogStorage { get; set; } = true;

    /// <summary>Whether events and snapshots of 1 KiB and more are compressed.</summary>
    public bool Compress { get; set; }

    /// <summary>
    /// Serializer of events and states. By default, the silo's <see cref="IGrainStorageSerializer"/>. If that is Orleans' default,
    /// Lattice writes its JSON with all members that it would lose.
    /// </summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>
    /// Whether an event is stored although the serializer does not give one of its values back. The silo then logs an
    /// error. By default, raising the event fails.
    /// </summary>
    public bool AllowLossyWrites { get; set; }

    /// <inheritdoc/>
    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotInterval, 1);
    }
}
