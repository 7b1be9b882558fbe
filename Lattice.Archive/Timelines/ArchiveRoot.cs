using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>The timelines in a target, and the time of its last verification.</summary>
public sealed class ArchiveRoot(ObjectStore store, Func<ArchiveKeys> keys)
{
    private const string Verifications = "verified";
    private const string WriteTest = "write-test";

    // The machine that verifies has a clock of its own.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(5);

    private readonly TimelineHeaders _headers = new(store);

    public bool Encrypts => keys().Current is not null;

    /// <summary>Returns the timelines, the oldest first.</summary>
    /// <param name="damaged">Gets the reason for each one whose header cannot be read.</param>
    public async Task<List<Timeline>> ListAsync(Action<string> damaged)
    {
        var timelines = new List<Timeline>();
        foreach (int number in await _headers.NumbersAsync())
        {
            try
            {
                if (await _headers.FindAsync(number) is { } header)
                {
                    timelines.Add(new Timeline(store, keys, number, header));
                }
            }
            catch (ArchiveException e)
            {
                damaged(e.Message);
            }
        }

        return timelines;
    }

    /// <summary>Returns the number for a new timeline. Get it before the list on which the decision for one is based.</summary>
    public async Task<int> NextNumberAsync() => (await _headers.NumbersAsync()).LastOrDefault() + 1;

    /// <summary>Whether a timeline has begun. That takes one cheap request.</summary>
    public Task<bool> HasAsync(int number) => _headers.ExistsAsync(number);

    /// <summary>Returns null if another node has begun this timeline.</summary>
    public async Task<Timeline?> BeginAsync(int number, TimelineHeader header) =>
        await _headers.CreateAsync(number, header) ? new Timeline(store, keys, number, header) : null;

    /// <summary>Creates one small object twice. That shows the permission to write also if it exists, and needs no deletion.</summary>
    /// <exception cref="ArchiveException">The target cannot keep two writers apart.</exception>
    public async Task TestWritesAsync()
    {
        byte[] content = [.. "Lattice tests its writes with this object.\n"u8];
        await store.CreateAsync(WriteTest, content);
        await store.RequireRefusalAsync(WriteTest, content);
    }

    public WithdrawalObjects WithdrawalsOf(ulong cluster) => new(store, keys, cluster);

    public Task RecordVerificationAsync(ulong nowMs) => store.CreateAsync(NameOfVerification(nowMs), Array.Empty<byte>());

    /// <summary>Returns the time of the last verification, or 0. One that a wrong clock has put into the future does not count.</summary>
    public async Task<ulong> FindVerificationAsync(ulong nowMs) =>
        (ulong)(await store.NumbersAsync(Verifications)).LastOrDefault(timeMs => Moment.Before((ulong)timeMs, ClockTolerance) <= nowMs);

    public async Task DeleteVerificationsAsync(ulong beforeMs)
    {
        foreach (long earlier in (await store.NumbersAsync(Verifications)).Where(timeMs => (ulong)timeMs < beforeMs))
        {
            await store.DeleteAsync(NameOfVerification((ulong)earlier));
        }
    }

    private static string NameOfVerification(ulong timeMs) => $"{Verifications}/{timeMs:D15}";
}
