namespace Lattice.Node.Peers;

/// <summary>Why a peer does not answer, from the least to the most specific cause.</summary>
public enum SilenceCause
{
    NotListed,
    NoReply,
    Refuses,
    ShutDown,
}

/// <param name="Since">When this node noticed it.</param>
public sealed record Silence(DateTimeOffset Since, SilenceCause Cause)
{
    public string Reason =>
        Cause switch
        {
            SilenceCause.NotListed => "it has not joined: it is down, still starting, or cannot reach a majority",
            SilenceCause.NoReply => "it does not reply: it hangs, its machine is down, or the network is cut",
            SilenceCause.Refuses => "its process has ended: its port refuses connections",
            _ => "it has shut down, or the other nodes have declared it dead",
        };
}
