using Orleans.Concurrency;

namespace Lattice.VersionedApplication;

[Alias("contact-grain")]
public interface IContactGrain : IGrainWithStringKey
{
    /// <summary>Reads the state, and stores what this version adds to it.</summary>
    [Alias("extend")]
    Task ExtendAsync();
}

/// <summary>Runs in the silo of its caller.</summary>
[StatelessWorker(1)]
internal sealed class ContactGrain([PersistentState("contact")] IPersistentState<Contact> contact) : Grain, IContactGrain
{
    public async Task ExtendAsync()
    {
        await contact.ReadStateAsync();
        contact.State = Release.Extend(contact.State);
        await contact.WriteStateAsync();
    }
}
