using System.Collections.Concurrent;
using System.Reflection;

namespace Lattice.Orleans.Streams;

/// <summary>Orleans' pulling agent of a queue, as one reader sees it.</summary>
/// <param name="agent">The agent.</param>
/// <param name="view">The view of the reader.</param>
/// <param name="layout">The layout of the provider.</param>
internal sealed class QueueAgent(IGrainContext agent, SubscriberView view, QueueLayout layout)
{
    private readonly Queue<(StreamId Stream, SubscriptionChange Change)> _changes = new();

    public SubscriberView View => view;

    public QueueLayout Layout => layout;

    /// <summary>Orleans needs half a second to find that a client is not connected, which is too long for each event.</summary>
    public ConcurrentDictionary<GrainId, bool> ClientsOfOtherSets { get; } = new();

    public void Add(StreamId stream, SubscriptionChange change) => _changes.Enqueue((stream, change));

    /// <summary>
    /// Call this in the agent's context, before it gets the events that were read. An agent that does not know a stream ignores its
    /// changes, and reads the stored subscriptions at its first event.
    /// </summary>
    public async Task PrepareAsync()
    {
        agent.SetComponent(this);
        while (_changes.TryPeek(out var next))
        {
            await ApplyAsync(new QualifiedStreamId(layout.Provider, next.Stream), next.Change).ConfigureAwait(true);
            _changes.Dequeue();
        }
    }

    /// <summary>The <see cref="DeliveryFilter"/> answers the handshake at once, so the subscriber misses none of the next events.</summary>
    private Task ApplyAsync(QualifiedStreamId stream, SubscriptionChange change)
    {
        var subscription = GuidId.GetGuidId(change.Subscription);
        return change.Subscriber is { } subscriber
            ? CallAsync("AddSubscriber", subscription, stream, subscriber, change.FilterData)
            : CallAsync("RemoveSubscriber", subscription, stream);
    }

    /// <summary>Orleans' interface for these calls is internal. Later versions have added a cancellation.</summary>
    private Task CallAsync(string name, params object?[] arguments)
    {
        MethodInfo method = agent.GetType().GetMethod(name) ?? throw new MissingMethodException(agent.GetType().FullName, name);
        object?[] all = method.GetParameters().Length > arguments.Length ? [.. arguments, CancellationToken.None] : arguments;
        return (Task)method.Invoke(agent, all)!;
    }
}
