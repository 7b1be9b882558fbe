using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Grains.Abstractions.Connections;

internal static class ConnectionExtensions
{
    /// <summary>Runs the rest of a connection's pipeline over other pipes, such as encrypted ones.</summary>
    public static async Task ContinueOverAsync(this ConnectionContext context, IDuplexPipe pipes, ConnectionDelegate next)
    {
        IDuplexPipe transport = context.Transport;
        context.Transport = pipes;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            context.Transport = transport;
        }
    }
}
