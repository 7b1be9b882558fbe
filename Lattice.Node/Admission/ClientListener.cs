using Lattice.Protocol.Streams;

namespace Lattice.Node.Admission;

internal sealed class ClientListener(RequestPipeline pipeline, ConnectionMemory memory) : IClientListener
{
    public async Task ServeAsync(IClientConnection connection)
    {
        using ConnectionMemory.Account account = memory.Open(connection.CloseForMemory);
        await new RequestConversation(connection, pipeline, account).RunAsync().ConfigureAwait(false);
    }
}
