using Lattice.Protocol.Calls;

namespace Lattice.Client.Core.Recipes;

/// <summary>A client that can add an erasure to the nodes' list of withdrawals.</summary>
internal interface IErasingClient
{
    Task<EraseReply> WithdrawAsync(EraseArguments erasure);

    static async Task<EraseReply> WithdrawAsync(ILatticeClient client, EraseArguments erasure)
    {
        try
        {
            return client is IErasingClient erasing
                ? await erasing.WithdrawAsync(erasure).ConfigureAwait(false)
                : new EraseReply(AtMs: 0, "An erasure needs the LatticeClient itself, without a prefix or another wrapper.");
        }
        catch (LatticeException e) when (e is LatticeAccessException or LatticeRequestException)
        {
            return new EraseReply(AtMs: 0, e.Message);
        }
    }
}
