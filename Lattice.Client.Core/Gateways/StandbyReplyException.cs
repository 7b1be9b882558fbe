namespace Lattice.Client.Core.Gateways;

/// <summary>The answer of a standby's node to a greeting.</summary>
/// <param name="notice">Says why it serves nothing.</param>
/// <param name="status">Its status; empty if the token may not read that.</param>
internal sealed class StandbyReplyException(string notice, ReadOnlyMemory<byte> status) : Exception(notice)
{
    public ReadOnlyMemory<byte> Status => status;
}
