using System.Text;

namespace Lattice.Grains.Access;

/// <summary>Permission for the keys that begin with a prefix.</summary>
/// <param name="Role"><see cref="LatticeRole.Read"/>, or <see cref="LatticeRole.Write"/>, which includes it.</param>
/// <param name="Prefix">The prefix, which is compared as UTF-8.</param>
[GenerateSerializer, Immutable, Alias("lattice.grant")]
public sealed record Grant([property: Id(0)] LatticeRole Role, [property: Id(1)] string Prefix)
{
    internal const int MaxPrefixBytes = 256;

    internal bool IsValid =>
        Role is LatticeRole.Read or LatticeRole.Write
        && Prefix is { Length: > 0 }
        && Encoding.UTF8.GetByteCount(Prefix) <= MaxPrefixBytes
        && !Prefix.EnumerateRunes().Any(rune => Rune.IsControl(rune) || rune == Rune.ReplacementChar);

    /// <summary>Returns the form of the command line, such as <c>write:shop/</c>.</summary>
    public override string ToString() => $"{Role.ToString().ToLowerInvariant()}:{Prefix}";

    /// <summary>Parses the form of the command line; null if it is invalid.</summary>
    internal static Grant? Parse(string text) =>
        text.Split(':', 2) is [var role and ("read" or "write"), var prefix]
        && new Grant(role == "read" ? LatticeRole.Read : LatticeRole.Write, prefix) is { IsValid: true } grant
            ? grant
            : null;

    /// <summary>Returns what both grants permit; null if they have no key in common.</summary>
    internal Grant? Intersect(Grant other)
    {
        (Grant wide, Grant narrow) = Prefix.Length <= other.Prefix.Length ? (this, other) : (other, this);
        LatticeRole role = Role < other.Role ? Role : other.Role;
        return narrow.Prefix.StartsWith(wide.Prefix, StringComparison.Ordinal) ? narrow with { Role = role } : null;
    }
}
