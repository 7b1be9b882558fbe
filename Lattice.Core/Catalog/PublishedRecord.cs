using System.Text;
using Lattice.Core.State;

namespace Lattice.Core.Catalog;

/// <summary>A record of the system group, as applied by this node.</summary>
/// <param name="Revision">Revision of the record; 0: there is none.</param>
/// <param name="Value">Empty: there is no record.</param>
public sealed record SystemValue(ulong Revision, ReadOnlyMemory<byte> Value)
{
    /// <summary>Key of the record of the cluster's access tokens.</summary>
    public const string TokensKey = "cluster/tokens";

    /// <summary>Key of the record of the protections that every node of the cluster needs.</summary>
    public const string ProtectionsKey = "cluster/protections";

    public static SystemValue None { get; } = new(0, default);
}

/// <summary>Publishes a record of the system group to the host's threads. The core does not interpret its value.</summary>
internal sealed class PublishedRecord(string key)
{
    private readonly byte[] _name = Encoding.UTF8.GetBytes(key);
    private SystemValue _current = SystemValue.None;

    /// <summary>The record; the same object until it changes. Thread-safe.</summary>
    public SystemValue Current => Volatile.Read(ref _current);

    /// <summary>Publishes the record if entries have changed it. Called in the group's loop.</summary>
    public void Renew(StateMachine state)
    {
        // The system group often changes for other reasons. This read omits the value of a large record.
        ulong revision = state.Records.ReadToWrite(_name).Revision;
        if (revision != Current.Revision)
        {
            Volatile.Write(ref _current, revision == 0 ? SystemValue.None : new SystemValue(revision, state.Get(_name)));
        }
    }
}
