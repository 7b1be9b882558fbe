namespace Lattice.Silo.Page;

/// <summary>A key space of the data tab.</summary>
internal interface IDataBrowser
{
    const int PageRecords = 50;

    Task<DataReport> GetAsync(byte[] key);

    Task<DataReport> ListAsync(byte[] prefix, byte[] from, CancellationToken cancellation);
}

/// <summary>Records for the data tab, documented in <c>docs/internals/page.md</c>. Keys and values are hexadecimal.</summary>
internal sealed record DataReport(IReadOnlyList<DataRecord> Records, string? Next, bool HasEtcd = false);

/// <summary>The revision is text, because it can exceed the integers of JavaScript.</summary>
internal sealed record DataRecord(string Key, string Revision, double? TtlSeconds, int? Bytes = null, string? Value = null)
{
    private const int ShownBytes = 64 << 10;

    /// <summary>Lease of a key of the etcd endpoint.</summary>
    public string? Lease { get; init; }

    /// <summary>True if the value is the whole data of a grain, which the record has in a compressed or split form.</summary>
    public bool? IsDecoded { get; init; }

    public DataRecord WithValue(ReadOnlySpan<byte> value) =>
        this with
        {
            Bytes = value.Length,
            Value = Convert.ToHexStringLower(value[..Math.Min(value.Length, ShownBytes)]),
        };
}
