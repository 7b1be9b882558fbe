using System.Text.Json;
using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>The object with the <see cref="PromotionRequest"/> of a timeline. It decides nothing: the segments and the seal do.</summary>
public sealed class RequestObject
{
    private readonly ObjectStore _store;
    private readonly string _name;
    private readonly Func<string, byte[], ArraySegment<byte>> _seal;
    private readonly Func<string, byte[], ReadOnlyMemory<byte>> _open;

    internal RequestObject(
        ObjectStore store,
        string name,
        Func<string, byte[], ArraySegment<byte>> seal,
        Func<string, byte[], ReadOnlyMemory<byte>> open
    ) => (_store, _name, _seal, _open) = (store, name, seal, open);

    public Task<PromotionRequest?> FindAsync() =>
        _store.FindAsync(_name, bytes => JsonSerializer.Deserialize(_open(_name, bytes).Span, ArchiveJson.Default.PromotionRequest)!);

    /// <summary>Returns false if the timeline has another request.</summary>
    public Task<bool> CreateAsync(PromotionRequest request) =>
        _store.CreateAsync(_name, _seal(_name, JsonSerializer.SerializeToUtf8Bytes(request, ArchiveJson.Default.PromotionRequest)));

    public Task DeleteAsync() => _store.DeleteAsync(_name);
}
