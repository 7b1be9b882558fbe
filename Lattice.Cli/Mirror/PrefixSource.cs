using System.Text;
using Lattice.Client;
using Lattice.Client.Core.GrainData;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Mirror;

/// <summary>The plain records with a prefix.</summary>
internal sealed class PrefixSource(string prefix) : IMirrorSource
{
    private readonly int _prefixLength = Encoding.UTF8.GetByteCount(prefix);

    public string Name => $"prefix {prefix}";

    public KeyRange[] Ranges { get; } = [KeyRange.Prefix(prefix)];

    public TableId[] Tables { get; } = [new(TableShape.Records)];

    public TableId? TableOf(ReadOnlySpan<byte> key) => Tables[0];

    public byte[]? FirstKeyOf(ReadOnlySpan<byte> key) => null;

    public ValueTask<object?[][]?> ReadRowsAsync(ScannedRecord found, ChangeBatch? changed, CancellationToken cancellation)
    {
        (string? json, byte[]? bytes) = Jsonb.Of(new PlainValue(found.Record.Value.ToArray(), found.Record.Value));
        object?[] row = [Jsonb.Text(Encoding.UTF8.GetString(found.Key.Span[_prefixLength..])), json, bytes];
        return new(new[] { row });
    }
}
