using Lattice.Grains.Requests;

namespace Lattice.Etcd;

/// <summary>The group that currently owns the slot of the key space, as one node sees it.</summary>
internal interface IEtcdGroup
{
    /// <summary>Id of this node.</summary>
    int Node { get; }

    /// <summary>The presumed leader; 0: none.</summary>
    int Leader { get; }

    ulong ClusterId { get; }

    /// <summary>Clock of the timeouts.</summary>
    TimeProvider Time => TimeProvider.System;

    /// <summary>Milliseconds since 1970 by the clocks of most nodes.</summary>
    long CalendarMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    Random Random => Random.Shared;

    /// <summary>Position of the local replica; zero if there is none.</summary>
    (ulong Term, ulong Commit, ulong Applied) Raft { get; }

    (int ValueBytes, int Operations) Limits { get; }

    /// <summary>Identify the data directories of the group's voters. After a restore of the cluster, all are new.</summary>
    IEnumerable<ulong> Incarnations { get; }

    /// <summary>Id of the cluster's history; 0 until it has one.</summary>
    ulong History { get; }

    /// <summary>Whether the group may have lost entries since the cluster had a history.</summary>
    bool WasRecoveredSince(ulong history);

    /// <summary>Stops this node, because its memory has changed.</summary>
    void Halt(string finding);

    /// <summary>Withdraws the logins that an applied change of users has ended.</summary>
    void Withdraw(IEnumerable<string> logins);

    /// <summary>Completes when the leader changes. It may not complete if the slot or the group moves.</summary>
    Task LeaderChange(int known);

    /// <summary>Reports that the presumed leader is silent, or does not lead.</summary>
    void ReportNotLeader(int node);

    /// <summary>Executes a query batch, linearizably or on this node. Returns an empty result if the group is unavailable.</summary>
    Task<ReadOnlyMemory<byte>> QueryAsync(byte[] batch, TimeSpan timeout, bool isLocal);

    /// <summary>Sends a command at most once.</summary>
    Task<(WriteStatus Status, CommandResult? Result)> WriteAsync(Command command, TimeSpan timeout);

    /// <summary>Calls <see cref="EtcdLayer.AnswerAsync"/> on another node. Returns null if nothing was sent.</summary>
    Task<ReadOnlyMemory<byte>>? Send(int node, byte[] request);
}

internal enum WriteStatus
{
    Executed,
    NotExecuted,

    /// <summary>Not executed for lack of disk space.</summary>
    DiskFull,

    /// <summary>The command may have been executed, or may still be.</summary>
    Unknown,
}
