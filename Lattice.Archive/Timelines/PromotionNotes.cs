using System.Text.Json;
using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>
/// The numbered objects through which the standbys of a timeline and its primary talk. Only the last one counts, so none has to be deleted.
/// They decide nothing: the segments and the seal do. Not thread-safe.
/// </summary>
public sealed class PromotionNotes
{
    // A bucket's rule may delete the last note. The next one then has a lower number.
    private const int ReadsBetweenChecks = 100;

    private readonly ObjectStore _store;
    private readonly string _folder;
    private readonly Func<string, byte[], ArraySegment<byte>> _seal;
    private readonly Func<string, byte[], ReadOnlyMemory<byte>> _open;
    private int _reads;

    internal PromotionNotes(
        ObjectStore store,
        string folder,
        Func<string, byte[], ArraySegment<byte>> seal,
        Func<string, byte[], ReadOnlyMemory<byte>> open
    ) => (_store, _folder, _seal, _open) = (store, folder, seal, open);

    /// <summary>The number of the last note that was read or written here; 0 if there is none.</summary>
    public long Number { get; private set; }

    /// <summary>That note; null if there is none, or it does not open.</summary>
    public PromotionNote? Last { get; private set; }

    /// <summary>Returns the last note. Without a new one, that takes one cheap request.</summary>
    public async Task<PromotionNote?> ReadAsync()
    {
        if (_reads % ReadsBetweenChecks == 0 && (Number == 0 || await _store.FindAsync(NameOf(Number)) is null))
        {
            long listed = (await _store.NumbersAsync(_folder)).LastOrDefault();
            (Number, Last) = (Math.Max(0, listed - 1), null);
        }

        while (await _store.FindAsync(NameOf(Number + 1)) is { } bytes)
        {
            (Number, Last) = (Number + 1, TryOpen(NameOf(Number + 1), bytes));
        }

        _reads++;
        return Last;
    }

    /// <summary>Adds a note after the one that was read last. Returns false if another writer was faster.</summary>
    public async Task<bool> TryAppendAsync(PromotionNote note)
    {
        string name = NameOf(Number + 1);
        if (!await _store.CreateAsync(name, _seal(name, JsonSerializer.SerializeToUtf8Bytes(note, ArchiveJson.Default.PromotionNote))))
        {
            return false;
        }

        (Number, Last) = (Number + 1, note);
        return true;
    }

    /// <summary>Deletes all notes except the last ones, the oldest first.</summary>
    internal async Task TrimAsync(int kept)
    {
        foreach (long number in (await _store.NumbersAsync(_folder)).SkipLast(kept))
        {
            await _store.DeleteAsync(NameOf(number));
        }
    }

    private string NameOf(long number) => $"{_folder}/{number:D7}";

    private PromotionNote? TryOpen(string name, byte[] bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(_open(name, bytes).Span, ArchiveJson.Default.PromotionNote);
        }
        catch (InvalidDataException)
        {
            // A damaged note, or one with an unknown key, must not keep a primary paused. Its writer gets no answer.
            return null;
        }
    }
}
