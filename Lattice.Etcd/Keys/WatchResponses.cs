using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Keys;

/// <summary>Groups events into responses. A revision is split only for watchers that accept fragments.</summary>
internal static class WatchResponses
{
    private const int FragmentBytes = 3 << 19;
    private const int ResponseBytes = 64 << 10;

    public static IEnumerable<WatchResponse> Of(Watcher watcher, List<List<Change>> changes, Func<long, ResponseHeader> header)
    {
        var response = new WatchResponse { WatchId = watcher.Id };
        (long bytes, long revision) = (0, 0);
        foreach (Change change in changes.SelectMany(static list => list))
        {
            if (watcher.EventOf(change) is not { } next)
            {
                continue;
            }

            int size = VersionIndex.SizeOf(next.Kv) + VersionIndex.SizeOf(next.PrevKv);
            bool continues = next.Kv.ModRevision == revision;
            if (bytes > 0 && (continues ? watcher.Request.Fragment && bytes + size > FragmentBytes : bytes + size > ResponseBytes))
            {
                (response.Header, response.Fragment) = (header(revision), continues);
                yield return response;
                (response, bytes) = (new WatchResponse { WatchId = watcher.Id }, 0);
            }

            response.Events.Add(next);
            (bytes, revision) = (bytes + size, next.Kv.ModRevision);
        }

        if (bytes > 0)
        {
            response.Header = header(revision);
            yield return response;
        }
    }
}
