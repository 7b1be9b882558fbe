using Google.Protobuf;
using Grpc.Core;

namespace Lattice.Etcd.Tests.Harness;

internal static class Conventions
{
    /// <summary>Generous, because no test measures it.</summary>
    public static TimeSpan Deadline { get; } = TimeSpan.FromSeconds(120);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<T> NextAsync<T>(this IAsyncStreamReader<T> stream)
    {
        Assert.True(await stream.MoveNext(CancellationToken.None).WaitAsync(Deadline));
        return stream.Current;
    }

    /// <summary>Returns the text of the error with which a call has to fail.</summary>
    public static async Task<string> ErrorOfAsync(Func<Task> call) => (await Assert.ThrowsAsync<RpcException>(call)).Status.Detail;
}
