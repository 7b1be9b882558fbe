using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Withdrawals;

/// <summary>The withdrawals that this node knows: from its file, its own state, its peers and the archives. Thread-safe.</summary>
internal sealed partial class NodeWithdrawals
{
    public const string Doubt =
        "The cluster answers no client, because it was restored without the list of the grains that were erased after the backup. "
        + "It serves once it reaches its archive. If it has none, run "
        + "'lattice admin resume --allow-erased', and repeat those erasures.";

    private readonly NodeInfo _node;
    private readonly ReplicaHost _host;
    private readonly IWithdrawalSource[] _sources;
    private readonly ILogger<NodeWithdrawals> _logger;
    private readonly Lock _change = new();

    // A lock of its own, so that a slow disk delays no change.
    private readonly Lock _saving = new();
    private volatile WithdrawalList _current;
    private volatile int _lessons;
    private WithdrawalList? _saved;
    private bool _hasSaveFailed;
    private ulong? _historyAtDoubt;

    public NodeWithdrawals(NodeInfo node, ReplicaHost host, IEnumerable<IWithdrawalSource> sources, ILogger<NodeWithdrawals> logger)
    {
        (_node, _host, _sources, _logger) = (node, host, [.. sources], logger);
        _saved = TryRead();
        _current = _saved ?? WithdrawalList.None;
    }

    /// <summary>Whether erased grains may be back, because a node that was restored without the list may have begun this history.</summary>
    public bool IsDoubted => _current.HasDoubt && !HasKeptHistory;

    /// <summary>Whether the doubt is that of another node, and no recovery has happened since this node has learned of it.</summary>
    public bool HasKeptHistory
    {
        get
        {
            lock (_change)
            {
                return _historyAtDoubt is { } history && History.Match(history, _host.HistoryId);
            }
        }
    }

    public bool HasTokens => _sources.Length > 0;

    /// <summary>The same object until it changes. It may lack the latest withdrawals of the node's own state.</summary>
    public WithdrawalList Current => _current;

    /// <summary>Grows whenever a peer or an archive has added a withdrawal.</summary>
    public int Lessons => _lessons;

    /// <summary>Adds the withdrawals of the node's own state, and returns all.</summary>
    public WithdrawalList Renew()
    {
        lock (_change)
        {
            return _current = _current.With(_sources.SelectMany(source => source.FindNew()));
        }
    }

    /// <summary>Takes the list as complete.</summary>
    public void EndDoubt() => Learn(ListDoubts.EndOf(_current));

    /// <summary>Adds the list of an archive, and returns all. One that was written without a doubt ends those of this node.</summary>
    public WithdrawalList Learn(ArchivedWithdrawals archived)
    {
        WithdrawalList list = Learn(archived.List ?? WithdrawalList.None);
        return archived.IsComplete ? Learn(ListDoubts.EndOf(list)) : list;
    }

    /// <summary>Adds the list of a peer, and returns all.</summary>
    public WithdrawalList Learn(WithdrawalList other)
    {
        lock (_change)
        {
            WithdrawalList known = Renew();
            _current = known.Union(other);
            _historyAtDoubt =
                !_current.HasDoubt ? null
                : known.HasDoubt ? _historyAtDoubt
                : _host.HistoryId;
            _lessons += _current == known ? 0 : 1;
            return _current;
        }
    }

    /// <summary>Writes the file if it lacks something. After a failure, the next call tries again.</summary>
    public void Save()
    {
        lock (_saving)
        {
            WithdrawalList list = Renew();

            // A restore trusts the file to be complete, which an empty node cannot promise.
            if (list == _saved || !_host.Catalog.IsBootstrapped)
            {
                return;
            }

            try
            {
                WithdrawalFile.Write(_host.Disk, _node.DataDirectory, list);
                (_saved, _hasSaveFailed) = (list, false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LogNotSaved(_hasSaveFailed ? LogLevel.Debug : LogLevel.Warning, e.Message);
                _hasSaveFailed = true;
            }
        }
    }

    private WithdrawalList? TryRead()
    {
        string path = Path.Combine(_node.DataDirectory, WithdrawalFile.Name);
        try
        {
            WithdrawalList? list = WithdrawalFile.Read(_host.Disk, _node.DataDirectory);
            if (list is null && _host.Disk.Exists(path))
            {
                LogNotRead(path, "It is damaged.");
            }

            return list;
        }
        catch (IOException e)
        {
            LogNotRead(path, e.Message);
            return null;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Path} cannot be read. The node collects the revoked tokens anew, from its data and its peers. {Reason}"
    )]
    private partial void LogNotRead(string path, string reason);

    [LoggerMessage(
        Message = "The list of revoked tokens and rotated secrets cannot be saved for a restore. The node tries again: {Reason}"
    )]
    private partial void LogNotSaved(LogLevel level, string reason);
}
