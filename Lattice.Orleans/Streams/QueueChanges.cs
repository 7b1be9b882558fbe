using Lattice.Client;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Takes the steps from one <see cref="QueuePlan"/> to the next, as docs/internals/layout.md describes them. One silo does this for all.
/// Each step checks the stored layout, so two silos that both try it do no harm.
/// </summary>
/// <param name="layout">The layout.</param>
/// <param name="isFixed">Whether the silos read only the queues of their options. They cannot drain others.</param>
/// <param name="logger">Logs the steps.</param>
internal sealed partial class QueueChanges(QueueLayout layout, bool isFixed, ILogger logger)
{
    // Publishers wait during each attempt, so failed attempts become rarer.
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(1);

    private (long At, TimeSpan Pause)? _lastAttempt;
    private QueueChange? _fenced;
    private string _lastAwaited = "";

    /// <param name="before">The layout as it was read before the silos.</param>
    /// <param name="silos">For each live silo its announcement; null if it has none.</param>
    /// <param name="absent">The subscriber classes that no running silo has, and the later sets of silos.</param>
    /// <param name="cancellation">Ends the step.</param>
    public async Task StepAsync(StreamLayout before, SiloAnnouncement?[] silos, string[] absent, CancellationToken cancellation)
    {
        ILatticeClient lattice = await layout.ConnectAsync().ConfigureAwait(false);
        if (before.Change is { } change)
        {
            await FenceAsync(lattice, before, cancellation).ConfigureAwait(false);
            if (Array.TrueForAll(silos, silo => silo?.Acknowledged == change.Version))
            {
                await BeginDrainAsync(change, await SurveyAsync(first: 0).ConfigureAwait(false), cancellation).ConfigureAwait(false);
            }
        }
        else if (before.Drain is { } drain)
        {
            await EndDrainAsync(drain, await SurveyAsync(first: 0).ConfigureAwait(false), cancellation).ConfigureAwait(false);
        }
        else
        {
            bool isWanted = before.Plan != layout.Wanted && Array.TrueForAll(silos, silo => silo?.Wants == layout.Wanted);
            QueueStatus[] queues = await SurveyAsync(first: isWanted ? 0 : before.Plan.Queues).ConfigureAwait(false);
            await AddStraysAsync(queues, cancellation).ConfigureAwait(false);
            if (isWanted && MayPropose(queues, absent))
            {
                await ProposeAsync(cancellation).ConfigureAwait(false);
            }
        }

        Task<QueueStatus[]> SurveyAsync(int first) =>
            new QueueSurvey(lattice, layout.Service, layout.Provider).ReadAsync(first, cancellation);
    }

    private static int[] StraysAmong(QueueStatus[] queues, StreamLayout streams) =>
        [
            .. streams
                .Strays.Union(
                    queues.Where(status => !status.IsEmpty).Select(status => status.Queue.Number).Where(n => n >= streams.Plan.Queues)
                )
                .Order(),
        ];

    /// <summary>The drain would wait for a class that is away or behind, and all other subscribers with it.</summary>
    private bool MayPropose(QueueStatus[] queues, string[] absent)
    {
        string awaited = string.Join(", ", absent.Union(queues.SelectMany(queue => queue.Behind)).Order(StringComparer.Ordinal));
        if (awaited != _lastAwaited && awaited != "")
        {
            LogWaiting(layout.Provider, layout.Wanted, awaited);
        }

        _lastAwaited = awaited;
        bool isDue = _lastAttempt is not var (at, pause) || layout.Time.GetElapsedTime(at) > pause;
        return isDue && awaited == "" && (!isFixed || Array.TrueForAll(queues, queue => queue.IsEmpty));
    }

    private Task ProposeAsync(CancellationToken cancellation)
    {
        TimeSpan pause = _lastAttempt?.Pause * 2 ?? FirstPause;
        _lastAttempt = (layout.Time.GetTimestamp(), pause < LongestPause ? pause : LongestPause);
        LogProposed(layout.Provider, layout.Wanted);
        return layout.UpdateAsync(
            (streams, version) =>
                streams is { Change: null, Drain: null, IsShared: false } ? streams with { Change = new(layout.Wanted, version) } : streams,
            cancellation
        );
    }

    /// <summary>Clients acknowledge nothing. The changed gates make them read the layout before their next event is stored.</summary>
    private async Task FenceAsync(ILatticeClient lattice, StreamLayout streams, CancellationToken cancellation)
    {
        if (_fenced != streams.Change)
        {
            IEnumerable<StreamQueue> queues = Enumerable.Range(0, streams.Plan.Queues).Select(layout.QueueOf);
            await Task.WhenAll(queues.Select(queue => lattice.PutAsync(queue.Gate, ReadOnlyMemory<byte>.Empty, cancellation: cancellation)))
                .ConfigureAwait(false);
            _fenced = streams.Change;
        }
    }

    private Task BeginDrainAsync(QueueChange change, QueueStatus[] queues, CancellationToken cancellation)
    {
        if (Array.Exists(queues, queue => isFixed ? !queue.IsEmpty : queue.HasSavedEvents || queue.Behind is not []))
        {
            return Task.CompletedTask;
        }

        var ends = queues.Where(status => status.Length > 0).ToDictionary(status => status.Queue.Number, status => status.Last);
        return layout.UpdateAsync(
            (streams, _) =>
                streams.Change != change
                    ? streams
                    : streams with
                    {
                        Plan = change.Next,
                        Strays = StraysAmong(queues, streams),
                        Change = null,
                        Drain = new QueueDrain(streams.Plan.Queues, ends, change.Version),
                    },
            cancellation
        );
    }

    /// <summary>
    /// A class that is behind would get the events of a stream from two queues at once, in any order. A restore may have deleted the last
    /// events of a queue.
    /// </summary>
    private static bool IsDrained(QueueStatus status, QueueDrain drain) =>
        !drain.Ends.TryGetValue(status.Queue.Number, out long end)
        || (status.Delivered >= Math.Min(status.Last, end) && status.Behind is []);

    private Task EndDrainAsync(QueueDrain drain, QueueStatus[] queues, CancellationToken cancellation)
    {
        if (!Array.TrueForAll(queues, status => IsDrained(status, drain)))
        {
            return Task.CompletedTask;
        }

        _lastAttempt = null;
        long lastToken = queues.Select(status => status.Last + status.Base).Append(0).Max();
        return layout.UpdateAsync(
            (streams, _) =>
                streams.Drain?.Version == drain.Version
                    ? streams with
                    {
                        Drain = null,
                        Strays = StraysAmong(queues, streams with { Strays = [] }),
                        TokenOffset = streams.TokenOffset + lastToken,
                    }
                    : streams,
            cancellation
        );
    }

    /// <summary>Strays stay until the next change of the plan, because each change of the list restarts the deliveries.</summary>
    private Task AddStraysAsync(QueueStatus[] queues, CancellationToken cancellation) =>
        StraysAmong(queues, layout.Current).Length == layout.Current.Strays.Length
            ? Task.CompletedTask
            : layout.UpdateAsync((streams, _) => WithStrays(streams, queues), cancellation);

    private StreamLayout WithStrays(StreamLayout streams, QueueStatus[] queues)
    {
        int[] strays = StraysAmong(queues, streams);
        if (streams is not { Change: null, Drain: null } || strays.Length == streams.Strays.Length)
        {
            return streams;
        }

        string outcome = isFixed ? "Only Orleans' default balancer of queues can deliver them" : "They are delivered too";
        LogStrays(isFixed ? LogLevel.Error : LogLevel.Warning, layout.Provider, streams.Plan, string.Join(", ", strays), outcome);
        return streams with { Strays = strays };
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "All silos want {Plan} for the stream provider '{Provider}'. The present queues are drained first"
    )]
    private partial void LogProposed(string provider, QueuePlan plan);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The stream provider '{Provider}' changes to {Plan} only when one set of silos runs, and it has given all their "
            + "events to "
            + "these subscribers: {Subscribers}. For a class that was removed or renamed, run 'lattice applications forget-subscriber'"
    )]
    private partial void LogWaiting(string provider, QueuePlan plan, string subscribers);

    [LoggerMessage(
        Message = "The stream provider '{Provider}' has {Plan}, but there are events in the queues {Strays}. A restore has put them there, "
            + "or a process of Lattice 0.5.0 with another QueueCount. {Outcome}"
    )]
    private partial void LogStrays(LogLevel level, string provider, QueuePlan plan, string strays, string outcome);
}
