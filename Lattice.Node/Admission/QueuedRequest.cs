namespace Lattice.Node.Admission;

/// <summary>A client's request from its arrival on, while it may wait for its turn.</summary>
internal readonly struct QueuedRequest(ShardRequest request, TimeProvider time)
{
    private readonly long _arrivedAt = time.GetTimestamp();

    /// <summary>The other half of the client's time is left for the request, so that the client does not send it again.</summary>
    public TimeSpan WaitAtMost(TimeSpan limit) => TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs / 2, 1, limit.TotalMilliseconds));

    public ShardRequest WithTimeLeft(ReadOnlyMemory<byte> batch) =>
        new()
        {
            Payload = batch,
            Consistency = request.Consistency,
            TimeoutMs = request.TimeoutMs - (int)time.GetElapsedTime(_arrivedAt).TotalMilliseconds,
        };
}
