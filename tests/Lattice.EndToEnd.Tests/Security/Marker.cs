using System.IO.Compression;
using System.Text;
using ZstdSharp;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>A random text that is found again as it is, in hexadecimal and in base64, also in compressed files.</summary>
internal sealed class Marker
{
    private const int BytesPerBase64Group = 3;
    private const int SearchedBytes = 18;
    private const int MaxFrameBytes = 1 << 18;

    public string Text { get; } = Random.Shared.GetString("ghijklmnopqrstuvwxyz", SearchedBytes + BytesPerBase64Group);

    public bool IsIn(string text) => Forms().Any(form => text.Contains(form, StringComparison.Ordinal));

    public bool IsIn(byte[] content)
    {
        byte[] plain = content is [0x1f, 0x8b, ..] ? Unzip(content) : content;
        return ZstandardFramesIn(plain).Prepend(plain).Any(part => IsIn(Encoding.Latin1.GetString(part)));
    }

    /// <summary>Snapshots and the objects of the archive are compressed in blocks.</summary>
    private static IEnumerable<byte[]> ZstandardFramesIn(byte[] content)
    {
        byte[] magic = [0x28, 0xb5, 0x2f, 0xfd];
        foreach (int start in Enumerable.Range(0, content.Length).Where(at => content.AsSpan(at).StartsWith(magic)))
        {
            // One read ends with the frame, before the bytes that follow it.
            using var stream = new DecompressionStream(new MemoryStream(content, start, content.Length - start));
            byte[] frame = new byte[MaxFrameBytes];
            yield return frame[..stream.Read(frame)];
        }
    }

    private static byte[] Unzip(byte[] content)
    {
        using var zipped = new GZipStream(new MemoryStream(content), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        zipped.CopyTo(plain);
        return plain.ToArray();
    }

    private IEnumerable<string> Forms()
    {
        // Without the last byte, in which a drill flips a bit.
        byte[] bytes = Encoding.ASCII.GetBytes(Text[..^1]);
        yield return Text[..^1];
        yield return Convert.ToHexString(bytes);
        yield return Convert.ToHexStringLower(bytes);

        // The base64 of a text depends on the number of bytes before it.
        for (int skipped = 0; skipped < BytesPerBase64Group; skipped++)
        {
            yield return Convert.ToBase64String(bytes, skipped, SearchedBytes);
        }
    }
}
