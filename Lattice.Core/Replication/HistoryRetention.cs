using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Adds the topics of watches to a group, and removes unused topics and old changes. Every write is conditional, and is derived from the
/// state again if it was lost. Ages are measured with the replica's monotonic clock, so a wrong wall clock ends no watch. Used by the
/// replica's loop.
/// </summary>
internal sealed class HistoryRetention(StateMachine state, ReplicaSettings settings, IReplicaContext context, TimeProvider time)
{
    private const int SamplesPerRetention = 16;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    // The revision of the state at earlier times, oldest first.
    private readonly List<(long At, ulong Revision)> _samples = [];
    private (ulong? Revision, long At) _lastRequest;
    private volatile bool _isTrimming;

    /// <summary>Size beyond which the oldest changes are deleted.</summary>
    public long MaxBytes => settings.KeepChangesBytes;

    /// <summary>Requests that the group records a topic for at least the retention time from now.</summary>
    public void Keep(ReadOnlySpan<byte> topic)
    {
        Sample();
        TopicTable topics = state.SystemRecords.History.Topics;
        ulong recent = _samples[Math.Min(CountOlder(0.5), _samples.Count - 1)].Revision;
        if (topics.Find(topic) is not { } known || known.Renewed <= recent)
        {
            Store(topics.With(topic));
        }
    }

    /// <param name="mayTrim">Whether this replica leads, and can write.</param>
    public void Tick(bool mayTrim)
    {
        Sample();
        if (mayTrim && state.SystemRecords.History is { IsEmpty: false } history)
        {
            Trim(history);
        }
    }

    private void Sample()
    {
        if (_samples is not [.., var last] || time.GetElapsedTime(last.At) >= settings.KeepChanges / SamplesPerRetention)
        {
            _samples.Add((time.GetTimestamp(), state.Revision));
            _samples.RemoveRange(0, Math.Max(0, _samples.Count - (2 * SamplesPerRetention)));
        }
    }

    /// <summary>Number of samples that are older than a multiple of the retention time.</summary>
    private int CountOlder(double retentions)
    {
        long now = time.GetTimestamp();
        return _samples.FindLastIndex(sample => time.GetElapsedTime(sample.At, now) >= retentions * settings.KeepChanges) + 1;
    }

    private ulong RevisionBefore(double retentions) => CountOlder(retentions) is > 0 and int count ? _samples[count - 1].Revision : 0;

    private void Trim(ChangeHistory history)
    {
        TopicTable topics = history.Topics;
        ulong unused = RevisionBefore(1.5);
        if (topics.Topics.Any(topic => topic.Renewed <= unused))
        {
            Store(topics with { Topics = topics.Topics.RemoveAll(topic => topic.Renewed <= unused) });
        }

        if (!_isTrimming && history.Trim(RevisionBefore(1), MaxBytes) is { Count: > 0 } deletions)
        {
            _isTrimming = true;
            context.WriteToLeader(state.Group, WriteBatch.EncodeInternal(deletions), _ => _isTrimming = false);
        }
    }

    private void Store(TopicTable topics)
    {
        if (topics.Revision != _lastRequest.Revision || time.GetElapsedTime(_lastRequest.At) >= RetryAfter)
        {
            _lastRequest = (topics.Revision, time.GetTimestamp());
            context.WriteToLeader(state.Group, WriteBatch.EncodeInternal(topics.Store()), static _ => { });
        }
    }
}
