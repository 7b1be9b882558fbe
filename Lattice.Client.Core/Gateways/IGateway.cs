using Lattice.Grains;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Core.Gateways;

/// <summary>A connection to one node.</summary>
internal interface IGateway
{
    /// <summary>Id of the node; 0 while unknown.</summary>
    int Node { get; }

    bool IsConnected { get; }

    /// <summary>When bytes last moved on its connections, in milliseconds of <see cref="Environment.TickCount64"/>.</summary>
    long LastActivity { get; }

    Task<ShardReply> WriteAsync(uint group, ShardRequest request);

    Task<ShardReply> QueryAsync(uint group, ShardRequest request);

    /// <summary>Returns the topology. The first result may be as old as the connection.</summary>
    Task<ClusterTopology> TopologyAsync();

    /// <summary>Returns the current topology.</summary>
    /// <param name="knownMap">The <see cref="Protocol.Streams.ShardMapHash"/> of the caller's map.</param>
    /// <param name="waitMs">How long the node may wait for another map.</param>
    Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs);

    /// <summary>Makes a call for status or administration.</summary>
    Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments);

    /// <summary>Reports that the node is shutting down.</summary>
    void OnShutdown();

    /// <summary>Reports that the node knows no leader of a group. It may be cut off from the other nodes.</summary>
    void OnNoLeader() { }

    /// <summary>Reports that a call failed or timed out.</summary>
    void Failed();

    /// <summary>Reports that a call was answered.</summary>
    void Answered();
}
