using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Lattice.Bench.Peers.Etcd;

/// <summary>Measures the time from the first of some puts until every watcher has received all of them.</summary>
internal sealed record WatchFanOut(int Streams, int WatchersPerStream, int Writers, int Puts)
{
    /// <summary>Returns the events per second.</summary>
    public async Task<double> RunAsync(string address, CancellationToken cancellation)
    {
        List<GrpcChannel> channels = [.. address.Split(',').Select(url => GrpcChannel.ForAddress(url))];
        try
        {
            ByteString key = ByteString.CopyFromUtf8($"fan-out/{Guid.NewGuid():N}");
            var readers = new List<Task>();
            for (int i = 0; i < Streams; i++)
            {
                var stream = new Watch.WatchClient(channels[i % channels.Count]).Watch(cancellationToken: cancellation);
                for (int watcher = 0; watcher < WatchersPerStream; watcher++)
                {
                    await stream.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = key } }, cancellation);
                    await stream.ResponseStream.MoveNext(cancellation);
                }

                readers.Add(ReadAsync(stream));
            }

            await using var client = new EtcdStoreClient(address);
            long began = Stopwatch.GetTimestamp();
            var writers = new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = cancellation };
            await Parallel.ForAsync(0, Puts, writers, async (_, token) => await client.WriteAsync(key.ToByteArray(), new byte[256], token));
            await Task.WhenAll(readers);
            return (double)Streams * WatchersPerStream * Puts / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
        finally
        {
            channels.ForEach(channel => channel.Dispose());
        }
    }

    private async Task ReadAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> stream)
    {
        using (stream)
        {
            for (long missing = (long)WatchersPerStream * Puts; missing > 0; missing -= stream.ResponseStream.Current.Events.Count)
            {
                if (!await stream.ResponseStream.MoveNext(CancellationToken.None))
                {
                    throw new InvalidOperationException($"A stream ended without {missing} of its events.");
                }
            }
        }
    }
}
