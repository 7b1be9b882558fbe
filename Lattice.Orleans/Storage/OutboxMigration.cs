namespace Lattice.Orleans.Storage;

[GenerateSerializer, Alias("lattice.migrating-outbox")]
internal sealed record MigratingOutbox(PublishedEvent[] Events, ReminderEntry[] Reminders, string? Rejection);

/// <summary>Orleans moves a state to another silo with its unsaved changes. This moves the items of those changes too.</summary>
/// <remarks>
/// The ids of unconfirmed writes stay behind. If one of them was applied, the next write fails on its ETag, and stores nothing twice.
/// </remarks>
internal sealed class OutboxMigration(OutboxItems items, string stateName) : IGrainMigrationParticipant
{
    private string Key => $"lattice.outbox.{stateName}";

    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (items.Waiting.Count > 0 || items.Rejection is not null)
        {
            PublishedEvent[] events = [.. items.Waiting.OfType<OutboxEvent>().Select(item => item.Published)];
            ReminderEntry[] reminders = [.. items.Waiting.OfType<OutboxReminder>().Select(item => item.Entry)];
            dehydrationContext.TryAddValue(Key, new MigratingOutbox(events, reminders, items.Rejection));
        }
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        try
        {
            if (rehydrationContext.TryGetValue(Key, out MigratingOutbox? moved) && moved is not null)
            {
                Array.ForEach(moved.Events, published => items.Add(published, classes: []));
                Array.ForEach(moved.Reminders, items.Add);
                if (moved.Rejection is { } reason)
                {
                    items.Reject(reason);
                }
            }
        }
        catch (Exception e)
        {
            // This silo may lack a provider. Orleans would only log that, and keep the unsaved state.
            items.Reject(e.Message);
        }
    }
}
