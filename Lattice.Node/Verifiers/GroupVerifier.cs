using Lattice.Core.Verification;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Verifiers;

/// <summary>
/// Compares the replicas of a group on request, at a limited rate, and stores incidents if the storage is available.
/// Single-threaded.
/// </summary>
public sealed partial class GroupVerifier : IDisposable
{
    /// <summary>Minimum time between two comparisons, regardless of the number of requests.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1.5);

    private readonly uint _group;
    private readonly IGroupCalls _shard;
    private readonly IStateStore<IncidentContent> _store;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IncidentRecorder _recorder;
    private VerifierRound? _latest;
    private bool _isComparing;
    private bool _hasUnwritten;
    private long _comparedAt;
    private long _agreedAt;
    private ulong _agreedIndex;

    internal GroupVerifier(uint group, IGroupCalls shard, IStateStore<IncidentContent> store, TimeProvider time, ILogger logger) =>
        (_group, _shard, _store, _time, _logger, _recorder) = (group, shard, store, time, logger, new IncidentRecorder(group));

    /// <summary>Creates the verifier of a group on a node. Its host has to keep one for each group in the whole cluster.</summary>
    public static GroupVerifier Create(IServiceProvider node, uint group, ILogger logger)
    {
        IGroupCalls shard = node.GetRequiredService<IShards>().Of(group);
        IStateStore<IncidentContent> store = node.GetRequiredService<IVerifiers>().OpenStore(group);
        return new GroupVerifier(group, shard, store, node.GetRequiredService<TimeProvider>(), logger);
    }

    /// <summary>
    /// Compares the replicas unless a comparison is in progress or was made within <see cref="Interval"/>. Returns the latest
    /// result.
    /// </summary>
    public async Task<VerifierReport> CompareIfDueAsync()
    {
        if (!_isComparing && (_latest is null || _time.GetElapsedTime(_comparedAt) >= Interval))
        {
            _isComparing = true;
            try
            {
                await CompareAsync();
            }
            finally
            {
                _isComparing = false;
            }
        }

        return Report();
    }

    public async Task<IncidentHistory> IncidentsAsync()
    {
        await RestoreAsync();
        return new IncidentHistory { Incidents = [.. _recorder.Incidents.OrderByDescending(i => i.At)], StorageFailure = _store.Failure };
    }

    /// <inheritdoc/>
    public void Dispose() => _store.Dispose();

    private async Task CompareAsync()
    {
        await RestoreAsync();
        VerifierRound round = await VerifierRound.RunAsync(_shard, guess: _latest?.Verdict.Index ?? 0);
        (_latest, _comparedAt) = (round, _time.GetTimestamp());
        if (round.Verdict.Agreement == DigestAgreement.Agree)
        {
            (_agreedAt, _agreedIndex) = (_comparedAt, round.Verdict.Index);
        }

        IReadOnlyList<Incident> changed = _recorder.Take(round, _time.GetUtcNow(), knowsHistory: !_store.MayHaveUnreadState);
        foreach (Incident incident in changed)
        {
            Tell(incident);
        }

        if (changed.Count > 0 || _hasUnwritten)
        {
            await RestoreAsync();
            _hasUnwritten = !await _store.WriteAsync(() => new IncidentContent { Incidents = [.. _recorder.Incidents] });
        }
    }

    private async Task RestoreAsync()
    {
        if (await _store.ReadAsync() is { } stored)
        {
            _recorder.Restore(stored.Incidents);
        }
    }

    private VerifierReport Report() =>
        new()
        {
            Group = _group,
            Verdict = _latest?.Verdict.Agreement.ToString() ?? "",
            AgeSeconds = _latest is null ? 0 : _time.GetElapsedTime(_comparedAt).TotalSeconds,
            Index = _latest?.Verdict.Index ?? 0,
            AgreedIndex = _agreedIndex,
            AgreedAgeSeconds = _agreedAt == 0 ? null : _time.GetElapsedTime(_agreedAt).TotalSeconds,
            Compared = _latest is null ? [] : [.. _latest.Verdict.Right.Concat(_latest.Verdict.Wrong).Order()],
            NotCompared = _latest?.Verdict.NotCompared ?? [],
            OpenIncidents = [.. _recorder.Incidents.Where(i => i.IsOpen).OrderByDescending(i => i.At)],
        };

    private void Tell(Incident incident)
    {
        if (incident.IsOpen)
        {
            LogOpened(_group, incident.Outcome.Length > 0 ? incident.Outcome : incident.Message, incident.Id);
        }
        else
        {
            LogResolved(_group, incident.Outcome, incident.Id);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Incident {Id} in group {Group}: {What} See 'lattice admin incidents'")]
    private partial void LogOpened(uint group, string what, string id);

    [LoggerMessage(Level = LogLevel.Information, Message = "Incident {Id} in group {Group} is resolved: {Outcome}")]
    private partial void LogResolved(uint group, string outcome, string id);
}
