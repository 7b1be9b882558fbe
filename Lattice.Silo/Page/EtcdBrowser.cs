using Lattice.Client;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;

namespace Lattice.Silo.Page;

/// <summary>Reads the keys of the etcd endpoint for the data tab.</summary>
internal sealed class EtcdBrowser(IEtcdCalls etcd, IEtcdHost host) : IDataBrowser
{
    public async Task<DataReport> GetAsync(byte[] key)
    {
        EtcdResult found = await ReadAsync(key, []).ConfigureAwait(false);
        return new DataReport([.. found.Rows.Select(row => Describe(row).WithValue(row.Value))], null);
    }

    public async Task<DataReport> ListAsync(byte[] prefix, byte[] from, CancellationToken cancellation)
    {
        var range = KeyRange.Prefix(prefix);
        EtcdResult page = await ReadAsync(Bound(range.Contains(from) ? from : prefix), Bound(range.To.ToArray()))
            .WaitAsync(cancellation)
            .ConfigureAwait(false);
        DataRecord[] shown = [.. page.Rows.Take(IDataBrowser.PageRecords).Select(Describe)];
        return new DataReport(shown, page.HasMore || shown.Length < page.Rows.Length ? shown[^1].Key + "00" : null);
    }

    // For etcd, a zero byte stands for no bound.
    private static byte[] Bound(byte[] key) => key.Length == 0 ? [0] : key;

    private static DataRecord Describe(EtcdRow row) =>
        new(Convert.ToHexStringLower(row.Key), $"{row.ModRevision}", null) { Lease = row.Lease == 0 ? null : $"{row.Lease:x16}" };

    private async Task<EtcdResult> ReadAsync(byte[] key, byte[] end)
    {
        if (host.Url.Length == 0)
        {
            throw new LatticeUnavailableException("This node has no etcd endpoint. Use the page of a node with [etcd] address.");
        }

        try
        {
            EtcdResult result = await etcd.ReadAsync(new EtcdRead(key, end, 0)).ConfigureAwait(false);
            return result.Rejection is { } reason ? throw new LatticeUnavailableException(reason) : result;
        }
        catch (OrleansException e)
        {
            throw new LatticeUnavailableException(e.Message, e);
        }
    }
}
