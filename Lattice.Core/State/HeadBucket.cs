using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Lattice.Core.Divergences;

namespace Lattice.Core.State;

/// <summary>The places at which a key can have its head. A byte of each key stands in front, so that a search reads little.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct HeadBucket
{
    public const int Places = 32;

    /// <summary>The <see cref="HeadTable.Generation"/> in which it last forgot a key.</summary>
    public long ForgotAt;

    public TagArray Tags;

    public HeadArray Heads;

    /// <summary>The first free place; -1 if there is none.</summary>
    public readonly int FreePlace => ((ReadOnlySpan<byte>)Tags).IndexOf((byte)0);

    /// <summary>Returns the place of a key; -1 if it has none.</summary>
    /// <exception cref="StateDivergenceException">A head that may be the key's is damaged.</exception>
    public readonly int Find(HeadKey key)
    {
        ReadOnlySpan<byte> tags = Tags;
        for (int place = 0; tags[place..].IndexOf(key.Tag) is >= 0 and int skipped; place++)
        {
            place += skipped;
            ThrowIfDamaged(place, DivergencePhase.Read);
            if (Heads[place].Key == key)
            {
                return place;
            }
        }

        return -1;
    }

    public void Set(int place, in RecordHead head) => (Tags[place], Heads[place]) = (head.Key.Tag, head);

    public void Clear(int place) => (Tags[place], Heads[place]) = (0, default);

    public readonly bool IsSound(int place) =>
        Tags[place] == 0 ? Heads[place].IsBlank : Heads[place].IsSound && Heads[place].Key.Tag == Tags[place];

    /// <exception cref="StateDivergenceException">The place is damaged.</exception>
    public readonly void ThrowIfDamaged(int place, DivergencePhase phase)
    {
        if (!IsSound(place))
        {
            throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.CacheChecksum,
                    Phase = phase,
                    Group = null,
                    Message = "The head of a record, which the node keeps in memory, is damaged: its checksum does not match.",
                }
            );
        }
    }

    [InlineArray(Places)]
    public struct TagArray
    {
        private byte _first;
    }

    [InlineArray(Places)]
    public struct HeadArray
    {
        private RecordHead _first;
    }
}
