using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Protocol;

namespace Lattice.Core.Verification;

/// <summary>
/// Effects of a group's latest entries on the records of this replica. After a digest mismatch they identify the record, even if
/// it has been overwritten since. Stored as bytes, which the garbage collector neither scans nor moves. Used by the group's loop.
/// </summary>
internal sealed class RecentWrites
{
    // Leaves space for the entry that fills the part, within the capacity that WireWriter retains when it is cleared.
    private const int BytesPerPart = 768 << 10;

    // An entry with larger effects is not remembered, nor are the entries before it: one call can delete tens of thousands of
    // records.
    private const int MaxBytes = 2 * BytesPerPart;

    // Both parts hold complete entries: the latest ones, and those before them.
    private Part _latest = new();
    private Part _earlier = new();
    private ulong _last;

    private sealed class Part
    {
        public ulong First { get; private set; } = 1;

        /// <summary>For each effect: the entry, the key, and the row before and after.</summary>
        public WireWriter Writes { get; } = new();

        public void Begin(ulong first)
        {
            First = first;
            Writes.Clear();
        }
    }

    /// <summary>Adds executed entries, whether committed or not. Entries that are executed again are skipped.</summary>
    public void Add(ExecutedEntries executed)
    {
        if (executed.Position.Index <= _last)
        {
            return;
        }

        ulong first = executed.Entries[0].Index;
        if (first != _last + 1)
        {
            // The replica has just started, or installed a snapshot.
            _earlier.Begin(first);
            _latest.Begin(first);
        }

        int effect = 0;
        for (int i = 0; i < executed.Entries.Count; i++)
        {
            if (_latest.Writes.Length >= BytesPerPart)
            {
                (_earlier, _latest) = (_latest, _earlier);
                _latest.Begin(executed.Entries[i].Index);
            }

            for (; effect < executed.EffectEnds[i] && _latest.Writes.Length < MaxBytes; effect++)
            {
                Effect done = executed.Effects[effect];
                _latest.Writes.U64(executed.Entries[i].Index);
                _latest.Writes.Bytes32(done.Key.Span);
                _latest.Writes.Bytes32(EvidenceRow.OfReplaced(done.Before));
                _latest.Writes.Bytes32(EvidenceRow.Truncate(done.After.Row.Span));
            }

            if (effect < executed.EffectEnds[i])
            {
                effect = executed.EffectEnds[i];
                _earlier.Begin(executed.Entries[i].Index + 1);
                _latest.Begin(executed.Entries[i].Index + 1);
            }
        }

        _last = executed.Position.Index;
    }

    /// <summary>The remembered effects of entries after <paramref name="after"/>, up to <paramref name="upTo"/>.</summary>
    public EntryWrites Between(ulong after, ulong upTo)
    {
        var writes = new List<EntryWrite>();
        foreach (Part part in (Part[])[_earlier, _latest])
        {
            byte[] bytes = part.Writes.ToArray();
            var reader = new WireReader(bytes);
            while (!reader.AtEnd)
            {
                var write = new EntryWrite(reader.U64(), bytes[reader.Bytes32()], bytes[reader.Bytes32()], bytes[reader.Bytes32()]);
                if (write.Index > after && write.Index <= upTo)
                {
                    writes.Add(write);
                }
            }
        }

        return new EntryWrites(Math.Max(_earlier.First, after + 1), Math.Min(_last, upTo), writes);
    }
}
