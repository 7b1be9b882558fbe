using Orleans.Streams;
using Orleans.Streams.Core;

namespace Lattice.VersionedApplication;

[GenerateSerializer, Alias("received")]
public abstract class ReceivedNumbers
{
    [Id(0)]
    public List<int> Numbers { get; set; } = [];

    public void Apply(Changed change) => Numbers.Add(change.Number);
}

[Alias("audit-grain")]
public interface IAuditGrain : IGrainWithStringKey
{
    /// <summary>Returns the numbers in the state, and those in the journal.</summary>
    [Alias("read")]
    Task<(int[] State, int[] Events)> ReadAsync();
}

/// <summary>Keeps a journal of the events that it receives from the member with its key.</summary>
[ImplicitStreamSubscription("audit")]
internal sealed class AuditGrain : NumberJournal, IAuditGrain, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Changed>().ResumeAsync((change, _) => NoteAsync(change.Number));

    public async Task<(int[] State, int[] Events)> ReadAsync() =>
        ([.. State.Numbers], [.. (await RetrieveConfirmedEvents(0, Version)).Select(change => change.Number)]);

    private Task NoteAsync(int number)
    {
        RaiseEvent(new Changed(number));
        return ConfirmEvents();
    }
}
