using Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>Options of a transactional state storage.</summary>
public sealed class LatticeTransactionalStateStorageOptions : LatticeProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>
    /// Serializer of the states. By default, the silo's <see cref="IGrainStorageSerializer"/>. If that is Orleans' default,
    /// Lattice writes its JSON with all members that it would lose.
    /// </summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>
    /// Whether a state is stored although the serializer does not give one of its values back. The silo then logs an
    /// error. By default, the transaction fails.
    /// </summary>
    public bool AllowLossyWrites { get; set; }
}
