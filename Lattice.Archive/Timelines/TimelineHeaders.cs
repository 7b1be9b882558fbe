using System.Text.Json;
using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>
/// Stores the headers of timelines. No object opens without its header, and a bucket's rule deletes the oldest objects first. So each
/// snapshot gets a copy, which is as young as the snapshot.
/// </summary>
internal sealed class TimelineHeaders(ObjectStore store)
{
    private const string Originals = "timelines";
    private const int NumberDigits = 6;

    /// <summary>Returns the numbers that have a header or a folder, in order.</summary>
    public async Task<int[]> NumbersAsync()
    {
        IEnumerable<string> names = (await store.ListAsync(Originals)).Concat(await store.ListAsync(""));
        IEnumerable<long> numbers = names.Where(name => name.Length == NumberDigits).Select(ObjectStore.NumberOf).OfType<long>();
        return [.. numbers.Select(number => (int)number).Distinct().Order()];
    }

    /// <summary>Returns null for a folder with only the rest of a deleted timeline.</summary>
    /// <exception cref="ArchiveException">Neither the header nor a copy can be read.</exception>
    public async Task<TimelineHeader?> FindAsync(int number)
    {
        try
        {
            return await ReadAsync(NameOf(number), number);
        }
        catch (ArchiveException)
        {
            if (await FindCopyAsync(number) is { } copy)
            {
                return copy;
            }

            if (await store.FindAsync(NameOf(number)) is null && (await store.ListAsync($"{number:D6}/snapshots")).Count == 0)
            {
                return null;
            }

            throw;
        }
    }

    public async Task<bool> ExistsAsync(int number) => await store.FindAsync(NameOf(number)) is not null;

    /// <summary>Returns false if another node has begun this timeline.</summary>
    public async Task<bool> CreateAsync(int number, TimelineHeader header)
    {
        ArraySegment<byte> content = Encode(number, header);
        if (!await store.CreateAsync(NameOf(number), content))
        {
            return false;
        }

        await store.RequireRefusalAsync(NameOf(number), content);
        return true;
    }

    /// <summary>Writes the header again if it has been deleted.</summary>
    public async Task RenewAsync(int number, TimelineHeader header)
    {
        if (await store.FindAsync(NameOf(number)) is null)
        {
            await store.CreateAsync(NameOf(number), Encode(number, header));
        }
    }

    public Task AddCopyAsync(int number, TimelineHeader header, ulong takenMs) =>
        store.UploadAsync(NameOfCopy(number, takenMs), Encode(number, header), failed: null);

    public async Task DeleteCopiesAsync(int number, ulong beforeMs)
    {
        foreach (long takenMs in (await store.NumbersAsync(CopiesOf(number))).Where(takenMs => (ulong)takenMs < beforeMs))
        {
            await store.DeleteAsync(NameOfCopy(number, (ulong)takenMs));
        }
    }

    public Task DeleteAsync(int number) => store.DeleteAsync(NameOf(number));

    private static string NameOf(int number) => $"{Originals}/{number:D6}";

    private static string CopiesOf(int number) => $"{number:D6}/headers";

    private static string NameOfCopy(int number, ulong takenMs) => $"{CopiesOf(number)}/{takenMs:D15}";

    // A copy has the same bytes as the original.
    private static ArraySegment<byte> Encode(int number, TimelineHeader header) =>
        Envelope.Seal(
            JsonSerializer.SerializeToUtf8Bytes(header, ArchiveJson.Default.TimelineHeader),
            NameOf(number),
            key: null,
            compress: false
        );

    private Task<TimelineHeader> ReadAsync(string name, int number) =>
        store.ReadAsync(name, bytes =>
            JsonSerializer.Deserialize(Envelope.Open(bytes, NameOf(number), keys: null).Span, ArchiveJson.Default.TimelineHeader)!
        );

    private async Task<TimelineHeader?> FindCopyAsync(int number)
    {
        foreach (long takenMs in Enumerable.Reverse(await store.NumbersAsync(CopiesOf(number))))
        {
            try
            {
                return await ReadAsync(NameOfCopy(number, (ulong)takenMs), number);
            }
            catch (ArchiveException)
            {
                // An older copy is as good.
            }
        }

        return null;
    }
}
