using System.Buffers.Binary;

namespace Lattice.Orleans.States;

/// <summary>
/// A grain's key as Orleans' ADO.NET provider stores it. That provider omits the grain's type, and stores a text as a number if it looks
/// like a hexadecimal one. So <c>ada</c>, <c>ADA</c> and <c>0ada</c> have the same row.
/// </summary>
internal readonly record struct AdoNetKey(long First, long Second, string Text)
{
    /// <summary>Whether the row has the key of a grain with a string key as it was spelled.</summary>
    public bool IsText => (First, Second) == (0, 0) && Text.Length > 0 && Of(GrainId.Create("any", Text)) == this;

    public static AdoNetKey Of(GrainId grain)
    {
        if (grain.TryGetGuidKey(out Guid id, out string? extension))
        {
            byte[] bytes = id.ToByteArray();
            return new(
                BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(8)),
                extension ?? ""
            );
        }

        return grain.TryGetIntegerKey(out long number, out extension) ? new(0, number, extension ?? "") : new(0, 0, grain.Key.ToString());
    }

    /// <summary>Returns the keys of a class that lead to this row. A string key gets Orleans' spelling of its number.</summary>
    public IEnumerable<(IdSpan Key, bool IsOnlySpelling)> KeysOf(Type grain)
    {
        byte[] bytes = new byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), Second);
        IdSpan id = GrainIdKeyExtensions.CreateGuidKey(new Guid(bytes), Text);
        IdSpan number = GrainIdKeyExtensions.CreateIntegerKey(Second, Text);

        if (grain.IsAssignableTo(Text is "" ? typeof(IGrainWithGuidKey) : typeof(IGrainWithGuidCompoundKey)))
        {
            yield return (id, true);
        }

        if (First == 0 && grain.IsAssignableTo(Text is "" ? typeof(IGrainWithIntegerKey) : typeof(IGrainWithIntegerCompoundKey)))
        {
            yield return (number, true);
        }

        if (grain.IsAssignableTo(typeof(IGrainWithStringKey)))
        {
            yield return IsText ? (IdSpan.Create(Text), true) : (First == 0 ? number : id, false);
        }
    }

    public override string ToString() => FormattableString.Invariant($"({First}, {Second}, '{Text}')");
}
