using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>Kind of a <see cref="Change"/>.</summary>
public enum ChangeKind
{
    /// <summary>No record has changed. The watch has delivered all changes from before its start, and the token is recent.</summary>
    Progress = 0,

    /// <summary>A record was written.</summary>
    Put = 1,

    /// <summary>A record was deleted, by a client or with its lease.</summary>
    Delete = 2,

    /// <summary>The time to live of a record has ended.</summary>
    Expired = 3,
}

/// <summary>A change that a watch delivers.</summary>
/// <param name="Kind">Kind of the change.</param>
/// <param name="Key">Key of the record; empty for <see cref="ChangeKind.Progress"/>.</param>
/// <param name="Revision">Revision of the write. All changes of a transaction have the same one.</param>
public sealed record Change(ChangeKind Kind, ReadOnlyMemory<byte> Key, ulong Revision)
{
    /// <summary>The key as UTF-8 text.</summary>
    public string KeyText => Encoding.UTF8.GetString(Key.Span);

    /// <summary>The new record of a put.</summary>
    public LatticeRecord? Record { get; init; }

    /// <summary>Revision of the record before the change; 0 if there was none.</summary>
    public ulong PreviousRevision { get; init; }

    /// <summary>
    /// The record before the change, with <see cref="WatchOptions.IncludePrevious"/>. Null if there was none, or if writes that were
    /// committed together had already replaced 16 MiB of values.
    /// </summary>
    public LatticeRecord? Previous { get; init; }

    /// <summary>Resumes a watch after this change. Null only while a snapshot is delivered.</summary>
    public WatchToken? Token { get; init; }
}

/// <summary>Additional contents of a watch.</summary>
[Flags]
public enum WatchOptions
{
    /// <summary>Only changes, with their new records.</summary>
    None = 0,

    /// <summary>Changes have the record that they replaced.</summary>
    IncludePrevious = 1,

    /// <summary>Delivers <see cref="ChangeKind.Progress"/> once the watch has caught up, and then about every two seconds.</summary>
    ReportProgress = 2,
}
