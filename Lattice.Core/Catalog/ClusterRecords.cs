using System.Text;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Catalog;

/// <summary>
/// The system group's records about the cluster, as applied by this node. Written by the system group's loop, read by any thread.
/// </summary>
internal sealed class ClusterRecords
{
    private static readonly byte[] CatalogKey = Encoding.UTF8.GetBytes(SystemCatalog.Key);

    private readonly PublishedRecord _tokens = new(SystemValue.TokensKey);
    private readonly PublishedRecord _protections = new(SystemValue.ProtectionsKey);
    private SystemCatalog _catalog = SystemCatalog.Empty;
    private LeaderPreference _preference = LeaderPreference.None;
    private NodeRegistry _registry = NodeRegistry.Empty;
    private ClusterLevel _level = ClusterLevel.Unset;
    private Configuration _members = Configuration.Empty;
    private ulong _catalogRevision;
    private ulong _pausedHistory;
    private ulong _pauseRevision;
    private TaskCompletionSource _catalogChange = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Groups and shard map.</summary>
    public SystemCatalog Catalog => Volatile.Read(ref _catalog);

    /// <summary>Completes when the catalog is replaced. Read it before <see cref="Catalog"/>, so that no change is missed.</summary>
    public Task NextCatalog => Volatile.Read(ref _catalogChange).Task;

    /// <summary>The node that an operator chose as leader of all groups.</summary>
    public LeaderPreference Preference => Volatile.Read(ref _preference);

    /// <summary>Nodes that an operator added.</summary>
    public NodeRegistry Registry => Volatile.Read(ref _registry);

    /// <summary>The nodes of the cluster: the members of the system group.</summary>
    public Configuration Members => Volatile.Read(ref _members);

    /// <summary>The cluster's feature level.</summary>
    public ClusterLevel Level => Volatile.Read(ref _level);

    /// <summary>The cluster's access tokens.</summary>
    public SystemValue Tokens => _tokens.Current;

    /// <summary>The protections that every node needs.</summary>
    public SystemValue Protections => _protections.Current;

    /// <summary>Revision of the last change of the <see cref="OperatorRecords"/>.</summary>
    public ulong OperatorRevision => Math.Max(Volatile.Read(ref _catalogRevision), Tokens.Revision);

    /// <inheritdoc cref="SystemRecordIndex.PausedHistory"/>
    public ulong PausedHistory => Volatile.Read(ref _pausedHistory);

    /// <summary>The revision of that record. It tells one pause from the next.</summary>
    public ulong PauseRevision => Volatile.Read(ref _pauseRevision);

    /// <summary>Reads the records again if the system group has applied entries.</summary>
    /// <returns>A new catalog; null: unchanged.</returns>
    public SystemCatalog? Read(StateMachine state)
    {
        Volatile.Write(
            ref _preference,
            SystemRecord.Read(state, LeaderPreference.Key, static v => LeaderPreference.Decode(v)) ?? LeaderPreference.None
        );
        Volatile.Write(ref _registry, SystemRecord.Read(state, NodeRegistry.Key, static v => NodeRegistry.Decode(v)) ?? NodeRegistry.Empty);
        Volatile.Write(ref _level, SystemRecord.Read(state, ClusterLevel.Key, static v => ClusterLevel.Decode(v)) ?? ClusterLevel.Unset);
        Volatile.Write(ref _members, state.Configuration);
        Volatile.Write(ref _pauseRevision, state.Records.ReadToWrite(SystemKeys.Pause).Revision);
        Volatile.Write(ref _pausedHistory, state.SystemRecords.PausedHistory);
        _tokens.Renew(state);
        _protections.Renew(state);
        ulong revision = state.Records.ReadToWrite(CatalogKey).Revision;
        if (revision == _catalogRevision)
        {
            return null;
        }

        Volatile.Write(ref _catalogRevision, revision);
        return SystemRecord.Read(state, SystemCatalog.Key, static v => SystemCatalog.Decode(v));
    }

    /// <summary>Replaces the catalog.</summary>
    public void Use(SystemCatalog catalog)
    {
        Volatile.Write(ref _catalog, catalog);
        Interlocked.Exchange(ref _catalogChange, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
