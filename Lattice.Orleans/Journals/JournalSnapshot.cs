using System.Globalization;
using System.Text;

namespace Lattice.Orleans.Journals;

/// <summary>A snapshot as it is stored: the line <c>VERSION APPEND CODE FINGERPRINT</c>, and the serialized state.</summary>
/// <param name="Version">Number of the events in the state.</param>
/// <param name="Append">Id of the write that stored the last of them. After a restore, other events may have that number.</param>
/// <param name="Code">Identifies the code that computed the state.</param>
/// <param name="Fingerprint">The <see cref="States.StateFingerprint"/> of the state before it was serialized.</param>
/// <param name="State">The serialized state.</param>
internal sealed record JournalSnapshot(int Version, string Append, string Code, string Fingerprint, ReadOnlyMemory<byte> State)
{
    /// <exception cref="FormatException">The value is no snapshot.</exception>
    public static JournalSnapshot Decode(ReadOnlyMemory<byte> value)
    {
        int end = value.Span.IndexOf((byte)'\n');
        if (end < 0 || Encoding.ASCII.GetString(value.Span[..end]).Split(' ') is not [var version, var append, var code, var fingerprint])
        {
            throw new FormatException("Its first line has an unknown format.");
        }

        return new(int.Parse(version, NumberStyles.None, CultureInfo.InvariantCulture), append, code, fingerprint, value[(end + 1)..]);
    }

    public byte[] Encode() =>
        [.. Encoding.ASCII.GetBytes(FormattableString.Invariant($"{Version} {Append} {Code} {Fingerprint}\n")), .. State.Span];
}
