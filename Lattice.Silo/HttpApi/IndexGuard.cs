using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>Applies <see cref="IndexedStates"/> to the writes of the HTTP API.</summary>
internal static class IndexGuard
{
    /// <exception cref="ProblemException">An operation would make an index wrong, or that could not be checked.</exception>
    public static async ValueTask RequireNoIndexAsync(this ApiCall call, IEnumerable<Operation> operations)
    {
        string? refusal;
        try
        {
            refusal = await IndexedStates.FindRefusalAsync(call.Client, operations, call.Aborted).ConfigureAwait(false);
        }
        catch (LatticeTimeoutException e)
        {
            // The write has not begun, so its outcome is known.
            throw new ProblemException(Problems.Unavailable(e.Message));
        }

        if (refusal is not null)
        {
            throw new ProblemException(StatusCodes.Status409Conflict, "indexed-state", refusal);
        }
    }
}
