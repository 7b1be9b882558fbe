using System.Text;

namespace Lattice.Etcd.Transport;

/// <summary>
/// Decodes any authority of an HTTP/2 request as a valid host name. etcd's Go client sends a whole URL in that header for some calls, which
/// Kestrel would reject. The endpoint does not use the name.
/// </summary>
internal sealed class AuthorityEncoding : Encoding
{
    private static readonly AuthorityEncoding Instance = new();

    public static Encoding? Select(string header) => header == ":authority" ? Instance : null;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        chars.AsSpan(charIndex, byteCount).Fill('x');
        return byteCount;
    }

    public override int GetCharCount(byte[] bytes, int index, int count) => count;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetMaxByteCount(int charCount) => throw new NotSupportedException();

    public override int GetByteCount(char[] chars, int index, int count) => throw new NotSupportedException();

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        throw new NotSupportedException();
}
