using Lattice.Grains.Requests;

namespace Lattice.Etcd.Tests.Harness;

/// <summary>A real group, as seen by a node that may wrongly believe to lead it, and whose writes a test intercepts.</summary>
internal sealed class FaultyGroup(IEtcdGroup real) : IEtcdGroup
{
    public bool Leads { get; set; } = true;

    public Func<Func<Task<(WriteStatus, CommandResult?)>>, Task<(WriteStatus, CommandResult?)>> Intercept { get; set; } = write => write();

    public int Node => real.Node;

    public int Leader => Leads ? Node : 0;

    public ulong ClusterId => real.ClusterId;

    public (ulong Term, ulong Commit, ulong Applied) Raft => real.Raft;

    public (int ValueBytes, int Operations) Limits => real.Limits;

    /// <summary>Follows the real group unless it is set. Just after the bootstrap, that has none yet.</summary>
    public ulong History { get; init; } = real.History;

    public bool WasRecoveredSince(ulong history) => History == real.History ? real.WasRecoveredSince(history) : history != History;

    public IEnumerable<ulong> Incarnations
    {
        get => field ?? real.Incarnations;
        set;
    }

    public bool HasMajority { get; set; } = true;

    /// <summary>Why the node would have stopped.</summary>
    public string? Finding { get; private set; }

    public void Halt(string finding) => Finding = finding;

    public bool Withdraws { get; init; } = true;

    public void Withdraw(IEnumerable<string> logins) => real.Withdraw(Withdraws ? logins : []);

    public Task LeaderChange(int known) => new TaskCompletionSource().Task;

    public void ReportNotLeader(int node) { }

    public Task<ReadOnlyMemory<byte>> QueryAsync(byte[] batch, TimeSpan timeout, bool isLocal) =>
        HasMajority || isLocal ? real.QueryAsync(batch, timeout, isLocal) : Task.FromResult(ReadOnlyMemory<byte>.Empty);

    public Task<(WriteStatus Status, CommandResult? Result)> WriteAsync(Command command, TimeSpan timeout) =>
        Intercept(() => real.WriteAsync(command, timeout));

    public Task<ReadOnlyMemory<byte>>? Send(int node, byte[] request) => real.Send(node, request);
}
