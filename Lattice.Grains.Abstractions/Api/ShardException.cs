namespace Lattice.Grains;

/// <summary>A request to an <see cref="IShardGrain"/> has failed. Nothing was done, unless the status says that this is unknown.</summary>
/// <param name="status">The kind of the failure.</param>
/// <param name="message">What happened, and what to do.</param>
[GenerateSerializer, Alias("lattice.shard-exception")]
public sealed class ShardException(ShardStatus status, string message) : Exception(message)
{
    /// <summary>The kind of the failure. With <see cref="ShardStatus.OutcomeUnknown"/>, a write may have been applied.</summary>
    [Id(0)]
    public ShardStatus Status { get; } = status;
}
