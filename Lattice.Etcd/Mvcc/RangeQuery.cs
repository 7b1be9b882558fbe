using static Lattice.Etcd.Protos.RangeRequest.Types;

namespace Lattice.Etcd.Mvcc;

/// <summary>Counts, filters, sorts and limits the keys of a range.</summary>
internal static class RangeQuery
{
    public static RangeResponse Execute(RangeRequest request, VersionIndex index, long revision)
    {
        var range = new EtcdRange(request.Key, request.RangeEnd);
        if (request.CountOnly)
        {
            return new RangeResponse { Count = index.CountKeys(range, revision) };
        }

        long limit = request.Limit > 0 ? request.Limit : long.MaxValue;
        bool hasFilter = (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;
        bool isSorted = request.SortTarget != SortTarget.Key || request.SortOrder == SortOrder.Descend;

        // Given a target but neither an order nor a filter, etcd sorts only the first keys of the range.
        bool needsAll = isSorted && (hasFilter || request.SortOrder != SortOrder.None);
        var response = new RangeResponse();
        var found = new List<KeyValue>();
        foreach (KeyValue version in index.Range(range, revision))
        {
            if (!needsAll && found.Count > limit)
            {
                response.Count = index.CountKeys(range, revision);
                break;
            }

            response.Count++;
            if (Matches(request, version))
            {
                found.Add(version.Checked());
            }
        }

        response.More = found.Count > limit;
        foreach (KeyValue version in (isSorted ? Sort(request, found) : found).Take((int)Math.Min(limit, found.Count)))
        {
            response.Kvs.Add(request.KeysOnly ? new KeyValue(version) { Value = ByteString.Empty } : version);
        }

        return response;
    }

    private static bool Matches(RangeRequest request, KeyValue version) =>
        version.ModRevision >= request.MinModRevision
        && version.CreateRevision >= request.MinCreateRevision
        && (request.MaxModRevision == 0 || version.ModRevision <= request.MaxModRevision)
        && (request.MaxCreateRevision == 0 || version.CreateRevision <= request.MaxCreateRevision);

    private static IEnumerable<KeyValue> Sort(RangeRequest request, List<KeyValue> versions)
    {
        var order = Comparer<KeyValue>.Create(
            request.SortTarget switch
            {
                SortTarget.Version => static (a, b) => a.Version.CompareTo(b.Version),
                SortTarget.Create => static (a, b) => a.CreateRevision.CompareTo(b.CreateRevision),
                SortTarget.Mod => static (a, b) => a.ModRevision.CompareTo(b.ModRevision),
                SortTarget.Value => static (a, b) => KeyComparer.Instance.Compare(a.Value, b.Value),
                _ => static (a, b) => KeyComparer.Instance.Compare(a.Key, b.Key),
            }
        );
        return request.SortOrder == SortOrder.Descend ? versions.OrderDescending(order) : versions.Order(order);
    }
}
