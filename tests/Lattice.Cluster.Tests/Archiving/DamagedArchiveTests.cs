using System.Text.RegularExpressions;
using Lattice.Archive.Format;
using Lattice.Core.Replay;
using static Lattice.Cluster.Tests.Archiving.ArchivedNodes;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>A restore from a damaged archive fails, or gives the right state.</summary>
public sealed partial class DamagedArchiveTests(DamagedArchiveTests.Archives archives) : IClassFixture<DamagedArchiveTests.Archives>
{
    public static TheoryData<bool, string> Damage
    {
        get
        {
            var cases = new TheoryData<bool, string>();
            foreach (string damage in (string[])["missing", "flipped", "truncated", "swapped", "foreign"])
            {
                cases.Add(true, damage);
                cases.Add(false, damage);
            }

            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Damage))]
    public async Task A_bad_segment_is_named_with_the_last_moment_that_can_be_restored(bool isEncrypted, string damage)
    {
        using var copy = new TestFolder();
        Recorded archive = archives.Of(isEncrypted).CopyTo(copy.Path);
        string segment = Path.Combine(copy.Path, archive.BetweenMoments);
        byte[] bytes = await File.ReadAllBytesAsync(segment);
        File.Delete(segment);
        byte[]? replacement = damage switch
        {
            "flipped" => [.. bytes[..^20], (byte)(bytes[^20] ^ 1), .. bytes[^19..]],
            "truncated" => bytes[..^1],
            "swapped" => await File.ReadAllBytesAsync(Path.Combine(copy.Path, "000001/log/0000000/001")),
            "foreign" => await File.ReadAllBytesAsync(Path.Combine(archives.Of(!isEncrypted).Target, "000001/log/0000000/001")),
            _ => null,
        };
        await (replacement is null ? Task.CompletedTask : File.WriteAllBytesAsync(segment, replacement));

        ArchiveException failure = await Assert.ThrowsAsync<ArchiveException>(() => archive.RestoreAsync(archive.SecondMs));

        Assert.Contains($"The object {archive.BetweenMoments} is ", failure.Message, StringComparison.Ordinal);
        ulong lastMs = Moment.Of(DateTimeOffset.Parse(LastMoment().Match(failure.Message).Groups["time"].Value, formatProvider: null));
        Assert.InRange(lastMs, archive.FirstMs, archive.SecondMs);
        Assert.Equal("a=1", await archive.RestoreAsync(lastMs));
    }

    [Theory]
    [InlineData("", "no key file is given")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", "which is not in the key file")]
    [InlineData("\uFEFF# of 2026\r\n\r\nshort\r\n", "Line 3 of the key file")]
    public async Task A_wrong_key_is_named(string key, string message)
    {
        using var folder = new TestFolder();
        await File.WriteAllTextAsync(folder.File("key"), key);
        Recorded archive = archives.Of(isEncrypted: true) with { KeyFile = key.Length == 0 ? "" : folder.File("key") };

        IOException failure = await Assert.ThrowsAnyAsync<IOException>(() => archive.RestoreAsync(archive.FirstMs));

        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Entries_that_lead_to_another_digest_are_not_restored()
    {
        using var copy = new TestFolder();
        Recorded archive = archives.Of(isEncrypted: false).CopyTo(copy.Path);
        Archive.Timelines.Timeline timeline = (await RootOf(copy.Path, "").ListAsync(Assert.Fail))[0];
        for (long number = await timeline.FindLastAsync() ?? 0; number > 0; number--)
        {
            Segment segment = await timeline.ReadAsync(number);
            File.Delete(Path.Combine(copy.Path, $"000001/log/{number / 1000:D7}/{number % 1000:D3}"));
            await timeline.AppendAsync(segment with { Entries = [.. segment.Entries.Select(WithOtherKey)] });
        }

        ArchiveException failure = await Assert.ThrowsAsync<ArchiveException>(() => archive.RestoreAsync(archive.FirstMs));

        Assert.Contains("has the digest", failure.Message, StringComparison.Ordinal);

        static ArchivedEntry WithOtherKey(ArchivedEntry entry) =>
            entry.Data.Span.IndexOf("k/a"u8) is >= 0 and var at
                ? entry with
                {
                    Data = (byte[])[.. entry.Data.Span[..(at + 2)], (byte)'b', .. entry.Data.Span[(at + 3)..]],
                }
                : entry;
    }

    [GeneratedRegex(@"can be restored is (?<time>\S+Z)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex LastMoment();

    /// <summary>An archive in which <c>k/a</c> is 1 at the first moment, and 2 at the second, which needs a further segment.</summary>
    internal sealed record Recorded(string Target, string KeyFile, ulong FirstMs, ulong SecondMs, string BetweenMoments)
    {
        public Task<string> RestoreAsync(ulong atMs) => ArchivedNodes.RestoreAsync(Target, KeyFile, atMs);

        public Recorded CopyTo(string folder)
        {
            foreach (string file in Directory.GetFiles(Target, "*", SearchOption.AllDirectories))
            {
                string copy = Path.Combine(folder, Path.GetRelativePath(Target, file));
                Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                File.Copy(file, copy);
            }

            return this with
            {
                Target = folder,
            };
        }
    }

    public sealed class Archives : IAsyncLifetime
    {
        private ArchivedNodes[] _nodes = [];
        private Recorded[] _recorded = [];

        public async Task InitializeAsync()
        {
            _nodes = await Task.WhenAll(StartAsync(encrypts: false), StartAsync(encrypts: true));
            _recorded = await Task.WhenAll(_nodes.Select(RecordAsync));
        }

        public Task DisposeAsync() => Task.WhenAll(_nodes.Select(nodes => nodes.DisposeAsync().AsTask()));

        internal Recorded Of(bool isEncrypted) => _recorded[isEncrypted ? 1 : 0];

        private static async Task<Recorded> RecordAsync(ArchivedNodes nodes)
        {
            await nodes.Client.PutAsync("k/a", "1");
            ulong firstMs = await MarkAsync();
            await nodes.WaitForAsync(firstMs);
            long next = (await (await RangesOfAsync(nodes.Target, nodes.KeyFile))[0].Timeline.FindLastAsync())!.Value + 1;
            await nodes.Client.PutAsync("k/a", "2");
            ulong secondMs = await MarkAsync();
            await nodes.WaitForAsync(secondMs);

            // So the segment is not the last one.
            await nodes.WaitForAsync(nodes.State.NewestMs + 1);
            await nodes.Cluster.StopAsync(1);
            return new Recorded(nodes.Target, nodes.KeyFile, firstMs, secondMs, $"000001/log/{next / 1000:D7}/{next % 1000:D3}");
        }
    }
}
