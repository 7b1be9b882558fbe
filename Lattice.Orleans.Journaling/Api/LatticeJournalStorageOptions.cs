namespace Lattice.Orleans;

/// <summary>Options of the storage of Durable Jobs and <c>Orleans.Journaling</c>.</summary>
public sealed class LatticeJournalStorageOptions : LatticeProviderOptions
{
    /// <summary>
    /// How long a read or write is repeated while the cluster does not answer. After that it fails, and a write may still be applied.
    /// Default: one minute.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMinutes(1);

    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(Timeout, TimeSpan.Zero);
    }
}
