namespace Lattice.Client;

public sealed partial class LatticeClient
{
    /// <summary>The keys that etcd's clients see. They are separate from the records of this client's other methods.</summary>
    public EtcdKeySpace Etcd => new(_calls);
}
