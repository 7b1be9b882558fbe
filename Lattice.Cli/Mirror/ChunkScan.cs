using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Mirror;

/// <summary>All records of a source within a range.</summary>
internal sealed record Chunk(KeyRange Range, IReadOnlyList<ScannedRecord> Records);

/// <summary>
/// Reads a source in chunks. Their ranges leave no key out, so that a comparison also finds rows that no record explains. It does not read
/// ahead: a chunk has to be newer than the changes that were applied before the call.
/// </summary>
internal sealed class ChunkScan(ILatticeClient client, IMirrorSource source, int maxRecords)
{
    private const int MaxBytes = 4 << 20;

    private int _range;
    private string? _continuation;
    private ReadOnlyMemory<byte> _from;

    public bool HasEnded => _range == source.Ranges.Length;

    public async Task<Chunk> ReadAsync(CancellationToken cancellation)
    {
        KeyRange range = source.Ranges[_range];
        RecordPage page = await RangeExtensions.ReadPageAsync(
            client,
            range,
            maxRecords,
            MaxBytes,
            keysOnly: false,
            _continuation,
            cancellation
        );
        _continuation = page.Continuation;
        ReadOnlyMemory<byte> end;
        if (_continuation is not null)
        {
            end = KeyRange.Key(page.Records[^1].Key).To;
        }
        else
        {
            _range++;
            end = HasEnded ? default : range.To;
        }

        var chunk = new Chunk(new KeyRange(_from, end), page.Records);
        _from = end;
        return chunk;
    }
}
