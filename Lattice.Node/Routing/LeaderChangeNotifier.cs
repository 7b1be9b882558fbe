using System.Collections.Concurrent;
using Lattice.Core.Hosting;

namespace Lattice.Node.Routing;

/// <summary>Notifies callers when the leader of a group changes.</summary>
internal sealed class LeaderChangeNotifier : IDisposable
{
    private readonly ConcurrentDictionary<uint, TaskCompletionSource> _changes = new();
    private readonly ReplicaHost _host;

    public LeaderChangeNotifier(ReplicaHost host)
    {
        _host = host;
        host.LeaderChanged += OnChanged;
    }

    /// <summary>Completes when the group's leader differs from <paramref name="known"/>.</summary>
    public Task ChangeFrom(uint group, int known)
    {
        // Read before the leader, so that a change in between completes this task.
        Task change = _changes.GetOrAdd(group, static _ => New()).Task;
        return _host.LeaderOf(group) != known ? Task.CompletedTask : change;
    }

    /// <inheritdoc/>
    public void Dispose() => _host.LeaderChanged -= OnChanged;

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void OnChanged(uint group, int leader)
    {
        if (_changes.TryRemove(group, out TaskCompletionSource? change))
        {
            change.SetResult();
        }
    }
}
