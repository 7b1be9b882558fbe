using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Reminders;

/// <summary>
/// Copies the reminders of another table before the silo reads its own. Each gets a receipt, <c>SERVICE/moved/reminders/NAME/GRAIN</c>,
/// with the reminder as it was then.
/// </summary>
internal sealed partial class FormerReminders(
    IServiceProvider services,
    IOptions<LatticeReminderOptions> options,
    IOptions<ClusterOptions> cluster,
    ProviderClients clients,
    ILogger<FormerReminders> logger
) : ILifecycleParticipant<ISiloLifecycle>
{
    private const int Concurrency = 256;

    private readonly byte[] _receipts = RecordKey.Prefix(cluster.Value.ServiceId, Folders.Moved, "reminders");

    public bool IsEnabled => options.Value.MoveFromFormerTable;

    private (IReminderTable Former, LatticeReminderTable Own) Tables
    {
        get
        {
            IReminderTable[] tables = [.. services.GetServices<IReminderTable>()];
            return (tables.LastOrDefault(table => table is not LatticeReminderTable), tables[^1]) is ({ } former, LatticeReminderTable own)
                ? (former, own)
                : throw new OrleansConfigurationException(
                    "MoveFromFormerTable needs the former reminder service. Add that before UseLatticeReminderService."
                );
        }
    }

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (IsEnabled)
        {
            // Before the silo hosts grains: one that unregisters a reminder has to find it.
            lifecycle.Subscribe(nameof(FormerReminders), ServiceLifecycleStage.RuntimeStorageServices, StartAsync, Tables.Former.StopAsync);
        }
    }

    /// <summary>Returns the number of the former reminders that have been copied, and reports each of the others.</summary>
    public async Task<long> CompareAsync(bool copies, Action<string> report, CancellationToken cancellation)
    {
        (IReminderTable former, LatticeReminderTable own) = Tables;
        ILatticeClient lattice = await clients.GetAsync(options.Value).ConfigureAwait(false);

        // A range that ends where it begins is the whole ring.
        ReminderTableData all = await former.ReadRows(0, 0).WaitAsync(cancellation).ConfigureAwait(false);
        long copied = all.Reminders.Count;
        foreach (ReminderEntry[] page in all.Reminders.Chunk(Concurrency))
        {
            foreach (string difference in (await Task.WhenAll(page.Select(CompareOneAsync)).ConfigureAwait(false)).OfType<string>())
            {
                report(difference);
                copied--;
            }
        }

        await ReportUnregisteredAsync(lattice, all, report, cancellation).ConfigureAwait(false);
        return copied;

        async Task<string?> CompareOneAsync(ReminderEntry reminder)
        {
            // ADO.NET returns the time without saying that it is UTC.
            reminder.StartAt =
                reminder.StartAt.Kind == DateTimeKind.Local
                    ? reminder.StartAt.ToUniversalTime()
                    : DateTime.SpecifyKind(reminder.StartAt, DateTimeKind.Utc);
            Operation put = own.Put(reminder);
            byte[] key = GrainKeys.Of(_receipts, reminder.GrainId, reminder.ReminderName);
            string name = $"The reminder '{reminder.ReminderName}' of the grain {reminder.GrainId}";
            if (await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false) is { } receipt)
            {
                return receipt.Value.Span.SequenceEqual(put.Value.Span)
                    ? null
                    : $"{name} has changed in the former table since it was copied. Register it again, and delete it there.";
            }

            if (!copies)
            {
                return $"{name} is not in Lattice. Run the copy.";
            }

            await CopyAsync(lattice, put, Operation.Put(key, put.Value), cancellation).ConfigureAwait(false);
            return null;
        }
    }

    private static async Task CopyAsync(ILatticeClient lattice, Operation reminder, Operation receipt, CancellationToken cancellation)
    {
        Condition isFirst = Condition.IsAbsent(receipt.Key);
        var copy = new Command([isFirst, Condition.IsAbsent(reminder.Key)], [reminder, receipt]);
        if ((await lattice.ExecuteAsync(copy, cancellation).ConfigureAwait(false)).Status != CommandStatus.Done)
        {
            // The grain has registered a newer one, or another silo was faster.
            await lattice.ExecuteAsync(new Command([isFirst], [receipt]), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Reports the unchanged copies of reminders that the former table no longer has.</summary>
    private async Task ReportUnregisteredAsync(
        ILatticeClient lattice,
        ReminderTableData former,
        Action<string> report,
        CancellationToken cancellation
    )
    {
        HashSet<(GrainId, string)> present = [.. former.Reminders.Select(reminder => (reminder.GrainId, reminder.ReminderName))];
        IAsyncEnumerable<ReminderEntry> unregistered = lattice
            .ScanAsync(_receipts, KeyRange.Prefix(_receipts).To, cancellation: cancellation)
            .Select(receipt => ReminderRow.Decode(receipt.Record))
            .Where(reminder => !present.Contains((reminder.GrainId, reminder.ReminderName)));
        await foreach (ReminderEntry gone in unregistered.ConfigureAwait(false))
        {
            if ((await Tables.Own.ReadRow(gone.GrainId, gone.ReminderName, cancellation).ConfigureAwait(false))?.StartAt == gone.StartAt)
            {
                report($"The reminder '{gone.ReminderName}' of the grain {gone.GrainId} was removed from the former table. Unregister it.");
            }
        }
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        await Tables.Former.StartAsync(cancellation).ConfigureAwait(false);
        long copied = await CompareAsync(copies: true, LogDifference, cancellation).ConfigureAwait(false);
        LogCopied(copied);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Count} reminders of the former table have been copied")]
    private partial void LogCopied(long count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Difference}")]
    private partial void LogDifference(string difference);
}
