using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>Reads the <see cref="ApplicationReport"/> of one application, for the command line, the status page and the metrics.</summary>
internal sealed class ApplicationReader(ILatticeClient client, string service, CancellationToken cancellation)
{
    private const int ShownDeadLetters = 10;

    /// <summary>Also counts the states and reminders, which reads all their keys.</summary>
    public async Task<ApplicationReport> ReadWithCensusAsync()
    {
        Layout layout = await new LayoutRecords(client, service).ReadAsync(cancellation);
        return await ReadAsync(layout, await ApplicationCensus.TakeAsync(client, service, cancellation));
    }

    /// <param name="layout">The stored layout.</param>
    /// <param name="census">Null if there is none yet.</param>
    internal async Task<ApplicationReport> ReadAsync(Layout layout, ApplicationCensus? census)
    {
        AnnouncedSilo[] silos = await new LayoutRecords(client, service).ReadSilosAsync(cancellation);
        IEnumerable<KeyValuePair<string, StreamLayout>> providers = layout.Streams.OrderBy(pair => pair.Key, StringComparer.Ordinal);
        (StreamsReport Report, bool HasEvents)[] streams = await Task.WhenAll(
            providers.Select(pair => ReadStreamsAsync(pair.Key, pair.Value))
        );
        IEnumerable<string> undelivered =
            from provider in streams
            where provider.HasEvents && IsRemoved(provider.Report.Provider, silos)
            select $"The stream provider '{provider.Report.Provider}' has events that are not delivered, "
                + "and no running silo has that provider. Add the provider again to deliver them";
        return new ApplicationReport(
            service,
            [.. silos.Select(silo => new SiloReport(silo.Cluster, silo.Address, silo.Announcement.Application)).Distinct()],
            [
                .. layout.States.Select(state => new StatesReport(state.Storage, state.Name, state.Grain, RecordsOf(state))),
                .. census?.Others ?? [],
            ],
            await Task.WhenAll(layout.Indexes.Select(ReadIndexAsync)),
            [.. streams.Select(provider => provider.Report)],
            census?.Reminders,
            [
                .. silos.SelectMany(silo => silo.Announcement.Warnings ?? []).Distinct(),
                .. undelivered,
                .. FindUnshared(layout, silos),
                .. layout.IsPaused ? [Layout.PauseNotice] : Array.Empty<string>(),
            ]
        );

        long? RecordsOf(DeclaredState state) => census is not null && census.States.TryGetValue(state, out long records) ? records : null;
    }

    private static IEnumerable<string> FindUnshared(Layout layout, AnnouncedSilo[] silos) =>
        from provider in layout.Streams.Keys
        let readers = Array.FindAll(silos, silo => silo.Part == AnnouncedSilo.PartOfStreams(provider))
        where readers.DistinctBy(silo => silo.Cluster).Count() > 1
        from cluster in readers.Where(silo => !silo.Announcement.SharesQueues).Select(silo => silo.Cluster).Distinct()
        select $"Silos with the ClusterId '{cluster}' run Lattice 0.6.0, and delete the events of the stream provider '{provider}' before "
            + "the other set of silos has them. Stop one of the sets";

    /// <summary>While no silo runs, the application is only stopped.</summary>
    private static bool IsRemoved(string provider, AnnouncedSilo[] silos) =>
        silos.Length > 0 && !Array.Exists(silos, silo => silo.Part == AnnouncedSilo.PartOfStreams(provider));

    private async Task<IndexReport> ReadIndexAsync(IndexLayout index)
    {
        var progress = IndexProgress.Decode(await GetAsync(IndexKeys.Of(service, index.Id).Progress));
        string phase =
            index.Phase == IndexPhase.Dropped ? "dropped"
            : progress.IsSuspended ? "suspended"
            : progress.IsComplete ? IndexReport.Complete
            : index.Phase == IndexPhase.Proposed ? "proposed"
            : "building";
        string? obstacle = progress.IsComplete ? null : index.Obstacle ?? progress.Obstacle;
        return new IndexReport(index.Id, index.Storage, index.TypeName, index.Name, index.IsUnique, phase, progress.States, obstacle);
    }

    private async Task<(StreamsReport Report, bool HasEvents)> ReadStreamsAsync(string provider, StreamLayout layout)
    {
        QueueStatus[] found = await new QueueSurvey(client, service, provider).ReadAsync(first: 0, cancellation);
        (QueueReport Queue, DeadLetterReport[] Letters)[] queues = await Task.WhenAll(found.Select(ReadQueueAsync));
        var report = new StreamsReport(
            provider,
            layout.Plan.Queues,
            layout.Plan.RelaysOutboxEvents,
            layout switch
            {
                { Change: not null } => "changing",
                { Drain: not null } => "draining",
                _ => "stable",
            },
            [.. layout.Subscribers.Where(subscriber => !subscriber.IsRemoved).Select(subscriber => subscriber.Class).Distinct()],
            [.. queues.Select(queue => queue.Queue)],
            [.. queues.SelectMany(queue => queue.Letters)]
        );
        return (report, Array.Exists(found, queue => queue.Length > 0 || queue.HasSavedEvents));
    }

    private async Task<(QueueReport, DeadLetterReport[])> ReadQueueAsync(QueueStatus status)
    {
        (List<DeadLetterReport> letters, long count) = ([], 0);
        await foreach (ScannedRecord letter in new DeadLetters(client, status.Queue).ListAsync(cancellation))
        {
            if (count++ < ShownDeadLetters)
            {
                var error = DeliveryError.Decode(await GetAsync(status.Queue.ErrorOf(letter.Key.Span)));
                letters.Add(new DeadLetterReport(letter.KeyText, error?.At, error?.Stream, error?.Subscriber, error?.Error));
            }
        }

        return (new QueueReport(status.Queue.Number, status.Length, count, status.Behind, await FindOldestAsync(status)), [.. letters]);
    }

    /// <summary>The first number may have no event any more. Any stored event is a lower bound then.</summary>
    private async Task<DateTimeOffset?> FindOldestAsync(QueueStatus status)
    {
        if (status is { Length: 0, Behind: [] })
        {
            return null;
        }

        StreamQueue queue = status.Queue;
        LatticeRecord?[] cursors = await Task.WhenAll(status.Behind.Select(subscriber => GetAsync(queue.CursorOf(subscriber))));
        long first = cursors.OfType<LatticeRecord>().Select(StreamQueue.NumberOf).Append(status.Delivered).Min() + 1;
        LatticeRecord? oldest = await GetAsync(queue.KeyOf(first));
        if (
            oldest is null
            && await client.ScanPageAsync(KeyRange.Prefix(queue.Events), 1, cancellation: cancellation) is { Records: [var any] }
        )
        {
            oldest = any.Record;
        }

        return oldest is null ? null : EventTime.Of(oldest.Value.Span);
    }

    private Task<LatticeRecord?> GetAsync(byte[] key) => client.GetAsync(key, cancellation: cancellation);
}
