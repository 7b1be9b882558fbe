using Lattice.Core.Replication;

namespace Lattice.Core.Startup;

/// <summary>Sends write batches to the leaders of groups, on whichever nodes they are.</summary>
internal interface IGroupWriter
{
    /// <summary>Sends a write batch of a node; <paramref name="completed"/> is called once.</summary>
    void Write(uint group, ReadOnlyMemory<byte> batch, Action<Outcome> completed);

    Task<Outcome> WriteAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        var done = new TaskCompletionSource<Outcome>();
        Write(group, batch, done.SetResult);
        return done.Task;
    }
}
