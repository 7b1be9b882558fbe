using Lattice.Archive.Targets;

namespace Lattice.NodeSimulation.Archives;

/// <summary>A store of objects that is slow, loses replies, and is away at times.</summary>
internal sealed class SimulatedBucket(SimulatedCluster cluster, SeededRandom random)
{
    private readonly SortedDictionary<string, byte[]> _objects = new(StringComparer.Ordinal);
    private readonly long _meanDelayMs = random.Pick([1, 20, 100]);

    public bool HasFaults { get; set; }

    public bool IsAway { get; set; }

    /// <summary>Whether a request gets no reply at all while the bucket is away, as with a region that is cut off.</summary>
    public bool Hangs { get; set; }

    public bool DeniesDeletions { get; set; }

    /// <summary>While it is set, the parts of snapshots are on their way, like those of a large cluster.</summary>
    public bool HoldsParts { get; set; }

    /// <summary>Number of uploads that <see cref="HoldsParts"/> has delayed.</summary>
    public int HeldParts { get; private set; }

    public IReadOnlyCollection<string> Names => _objects.Keys;

    /// <summary>Gets the name and the content of each new object.</summary>
    public Action<string, byte[]>? Created { get; set; }

    /// <summary>Deletes an object behind the back of the nodes.</summary>
    public void Lose(string name) => _objects.Remove(name);

    /// <param name="process">Null for the operator, whose requests always succeed at once.</param>
    public IArchiveTarget Connect(NodeProcess? process) => new Connection(this, process is null ? null : BucketCaller.Of(process));

    public IArchiveTarget ConnectAs(BucketCaller caller) => new Connection(this, caller);

    private async Task<bool> UploadAsync(BucketCaller? process, string name, byte[] content, CancellationToken cancellation)
    {
        if (HoldsParts && process is not null && name.Contains("/parts/", StringComparison.Ordinal))
        {
            HeldParts++;
            while (HoldsParts)
            {
                await cluster.DelayAsync(200).WaitAsync(cancellation);
            }
        }

        return await RunAsync(process, () => Create(name, content), cancellation);
    }

    private bool Create(string name, byte[] content)
    {
        if (!_objects.TryAdd(name, content))
        {
            return false;
        }

        Created?.Invoke(name, content);
        return true;
    }

    private string[] List(string folder)
    {
        string prefix = folder.Length == 0 ? "" : folder + "/";
        IEnumerable<string> below = _objects.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal));
        return [.. below.Select(name => name[prefix.Length..].Split('/')[0]).Distinct()];
    }

    private Task<T> RunAsync<T>(BucketCaller? process, Func<T> request, CancellationToken cancellation)
    {
        if (process is null)
        {
            return Task.FromResult(request());
        }

        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);

        // A request that has left takes effect even if its process has died or given up.
        cluster.Clock.After(process.IsAlive() ? Delay() : long.MaxValue / 2, () =>
        {
            bool isAway = IsAway || process.IsCutOff();
            if (isAway && Hangs)
            {
                return;
            }

            T? result = isAway ? default : request();
            bool fails = isAway || (HasFaults && random.Chance(0.01));
            cluster.Coverage.Count("archive: failed requests", fails ? 1 : 0);
            process.After(Delay(), () => _ = fails ? done.TrySetException(new IOException("No reply.")) : done.TrySetResult(result!));
        });
        return done.Task.WaitAsync(cancellation);

        long Delay() => random.Exponential(_meanDelayMs * VirtualClock.Millisecond / 2);
    }

    private sealed class Connection(SimulatedBucket bucket, BucketCaller? process) : IArchiveTarget
    {
        public Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
            bucket.UploadAsync(process, name, [.. content], cancellation);

        public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
            bucket.RunAsync(process, () => bucket._objects.GetValueOrDefault(name)?.ToArray(), cancellation);

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            bucket.RunAsync<IReadOnlyList<string>>(process, () => bucket.List(folder), cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) =>
            bucket.DeniesDeletions
                ? Task.FromException(new IOException("Access denied."))
                : bucket.RunAsync(process, () => bucket._objects.Remove(name), cancellation);

        public void Dispose() { }
    }
}

/// <summary>A process that uses a bucket.</summary>
/// <param name="After">Runs an action in the process after some microseconds, unless it has died.</param>
internal sealed record BucketCaller(Func<bool> IsAlive, Action<long, Action> After)
{
    /// <summary>Whether its requests fail, although those of others may not.</summary>
    public Func<bool> IsCutOff { get; init; } = static () => false;

    public static BucketCaller Of(NodeProcess process) => new(() => process.Alive, process.After);
}
