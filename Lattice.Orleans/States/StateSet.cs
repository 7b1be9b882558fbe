using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.States;

/// <summary>The stored states with one name and grain type. A silo can read them without having the grain's class.</summary>
internal sealed record StateSet(string Name, GrainType Grain)
{
    /// <summary>The beginning of their <see cref="StateId.Encode"/>.</summary>
    public byte[] Start => [.. RecordKey.Prefix(Name), .. Grain.AsSpan(), (byte)'/'];

    public static StateSet Parse(string text)
    {
        int slash = text.LastIndexOf('/');
        return new StateSet(text[..slash], GrainType.Create(text[(slash + 1)..]));
    }

    /// <summary>Returns null if the bytes are not the <see cref="StateId.Encode"/> of a state in one of the sets.</summary>
    public static StateId? Decode(ReadOnlySpan<StateSet> sets, ReadOnlySpan<byte> id)
    {
        foreach (StateSet set in sets)
        {
            if (set.Start is var start && id.StartsWith(start))
            {
                return new StateId(set.Name, GrainId.Create(set.Grain, new IdSpan(id[start.Length..].ToArray())));
            }
        }

        return null;
    }

    public override string ToString() => $"{Name}/{Grain}";
}
