using System.Text.Json;
using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>The timelines in a target, and the time of its last verification.</summary>
internal sealed class ArchiveRoot(ObjectStore store, Func<ArchiveKeys> keys)
{
    private const string Headers = "timelines";
    private const string Verifications = "verified";

    public bool Encrypts => keys().Current is not null;

    /// <summary>Returns the timelines, the oldest first.</summary>
    /// <param name="damaged">Gets the reason for each one whose header cannot be read.</param>
    public async Task<List<Timeline>> ListAsync(Action<string> damaged)
    {
        var headers = new List<(int Number, TimelineHeader Header)>();
        foreach (long number in await store.NumbersAsync(Headers))
        {
            try
            {
                headers.Add(((int)number, await store.ReadAsync(NameOf(number), bytes => Decode(bytes, number))));
            }
            catch (ArchiveException e)
            {
                damaged(e.Message);
            }
        }

        return headers.ConvertAll(own => new Timeline(store, keys, own.Number, own.Header)
        {
            IsReplaced = headers.Exists(other => other.Header.Replaces == own.Number),
        });
    }

    /// <summary>Returns the number for a new timeline. Get it before the list on which the decision for one is based.</summary>
    public async Task<int> NextNumberAsync() => (int)(await store.NumbersAsync(Headers)).LastOrDefault() + 1;

    /// <summary>Returns null if another node has begun this timeline.</summary>
    public async Task<Timeline?> BeginAsync(int number, TimelineHeader header)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(header, ArchiveJson.Default.TimelineHeader);
        ArraySegment<byte> content = Envelope.Seal(json, NameOf(number), key: null, compress: false);
        if (!await store.CreateAsync(NameOf(number), content))
        {
            return null;
        }

        await store.RequireRefusalAsync(NameOf(number), content);
        return new Timeline(store, keys, number, header);
    }

    public async Task DeleteAsync(Timeline timeline, ulong nowMs)
    {
        await timeline.TrimAsync(oldest: null, nowMs);
        await store.DeleteAsync(NameOf(timeline.Number));
    }

    public Task RecordVerificationAsync(ulong nowMs) => store.CreateAsync($"{Verifications}/{nowMs:D15}", Array.Empty<byte>());

    /// <summary>Returns the time of the last verification, or 0. Deletes the records of earlier ones.</summary>
    public async Task<ulong> TrimVerificationsAsync()
    {
        long[] times = await store.NumbersAsync(Verifications);
        foreach (long earlier in times.SkipLast(1))
        {
            await store.DeleteAsync($"{Verifications}/{earlier:D15}");
        }

        return (ulong)times.LastOrDefault();
    }

    private static string NameOf(long timeline) => $"{Headers}/{timeline:D6}";

    private static TimelineHeader Decode(byte[] bytes, long number) =>
        JsonSerializer.Deserialize(Envelope.Open(bytes, NameOf(number), keys: null).Span, ArchiveJson.Default.TimelineHeader)!;
}
