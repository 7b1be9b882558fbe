using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Adds the topics of watches to a group, and removes unused topics and old changes. Every write is conditional, and is derived from the
/// state again if it was lost. Used by the replica's loop.
/// </summary>
/// <param name="state">State of the group.</param>
/// <param name="settings">Limits of the history.</param>
/// <param name="context">Sends the writes.</param>
/// <param name="nowMs">The group's clock.</param>
internal sealed class HistoryRetention(StateMachine state, ReplicaSettings settings, IReplicaContext context, Func<ulong> nowMs)
{
    // Old changes are deleted in batches.
    private const ulong TrimIntervalMs = 1_000;

    private const ulong RetryAfterMs = 200;

    private (ulong Revision, ulong AtMs) _lastRequest;
    private volatile bool _isTrimming;

    private ulong KeepMs => (ulong)settings.KeepChanges.TotalMilliseconds;

    /// <summary>Requests that the group records a topic for at least the retention time from now.</summary>
    public void Keep(ReadOnlySpan<byte> topic)
    {
        TopicTable topics = state.SystemRecords.History.Topics;
        ulong now = nowMs();
        if (topics.Find(topic) is not { } known || known.UntilMs < now + KeepMs)
        {
            Store(topics.With(topic, now + KeepMs + (KeepMs / 2)), now);
        }
    }

    public void TickAsLeader()
    {
        ChangeHistory history = state.SystemRecords.History;
        if (!history.IsEmpty)
        {
            Trim(history, nowMs());
        }
    }

    private void Trim(ChangeHistory history, ulong now)
    {
        TopicTable topics = history.Topics;
        if (topics.Topics.Any(topic => topic.UntilMs < now))
        {
            Store(topics with { Topics = topics.Topics.RemoveAll(topic => topic.UntilMs < now) }, now);
        }

        if (!_isTrimming && (history.Bytes > settings.KeepChangesBytes || history.OldestMs + KeepMs + TrimIntervalMs < now))
        {
            _isTrimming = true;
            byte[] batch = WriteBatch.EncodeInternal(history.Trim(now - Math.Min(now, KeepMs), settings.KeepChangesBytes));
            context.WriteToLeader(state.Group, batch, _ => _isTrimming = false);
        }
    }

    private void Store(TopicTable topics, ulong now)
    {
        // The difference wraps around if the clock was set back.
        if (topics.Revision != _lastRequest.Revision || unchecked(now - _lastRequest.AtMs) >= RetryAfterMs)
        {
            _lastRequest = (topics.Revision, now);
            context.WriteToLeader(state.Group, WriteBatch.EncodeInternal(topics.Store()), static _ => { });
        }
    }
}
