using Lattice.Core.Disk;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Disk;

/// <summary>Moves, locks and deletes the directories of a simulated disk. A power failure may undo each move that was not synced.</summary>
internal sealed class SimulatedDirectories(SimulatedDisk disk, SortedDictionary<string, DirectoryContent> all) : IDirectories
{
    private readonly List<(string From, string To, bool IsExchange)> _unsynced = [];
    private readonly Dictionary<DirectoryContent, int> _lockedInLife = [];

    /// <summary>False: the file system is one that has no atomic exchange.</summary>
    public bool CanExchange { get; set; } = true;

    public bool Exists(string path)
    {
        disk.Enter();
        return all.ContainsKey(SimulatedDisk.Normal(path));
    }

    public IReadOnlyList<string> List(string path)
    {
        disk.Enter();
        return
        [
            .. all.Keys.Where(found => SimulatedDisk.Parent(found) == SimulatedDisk.Normal(path)).Select(found => Path.GetFileName(found)),
        ];
    }

    public void Move(string from, string to)
    {
        disk.Enter();
        (from, to) = (SimulatedDisk.Normal(from), SimulatedDisk.Normal(to));
        if (!TryMove(from, to))
        {
            throw new IOException($"{from} cannot be moved to {to}: the source is missing, or the target exists.");
        }

        _unsynced.Add((from, to, IsExchange: false));
    }

    public bool TryExchange(string one, string other)
    {
        disk.Enter();
        if (CanExchange)
        {
            (one, other) = (SimulatedDisk.Normal(one), SimulatedDisk.Normal(other));
            Exchange(one, other);
            _unsynced.Add((one, other, IsExchange: true));
        }

        return CanExchange;
    }

    public void Delete(string path)
    {
        // Files first, and the outer ones before the inner ones. That order is the worst for a file that describes the others.
        string[] tree = TreeOf(SimulatedDisk.Normal(path));
        foreach (string directory in tree)
        {
            foreach (string name in all[directory].Files.Keys.ToArray())
            {
                disk.Delete($"{directory}/{name}");
                all[directory].Sync();
            }
        }

        foreach (string directory in Enumerable.Reverse(tree))
        {
            disk.Enter();
            all.Remove(directory);
        }
    }

    public IDirectoryLock Lock(string path)
    {
        disk.Enter();
        DirectoryContent directory = all[SimulatedDisk.Normal(path)];
        if (_lockedInLife.GetValueOrDefault(directory, -1) == disk.Life)
        {
            throw new DataDirectoryInUseException(path, processId: null, inner: null);
        }

        if (!directory.Files.ContainsKey(DataDirectoryLock.FileName))
        {
            directory.Add(DataDirectoryLock.FileName, new FileContent());
        }

        _lockedInLife[directory] = disk.Life;
        return new Reservation(() => _lockedInLife.Remove(directory));
    }

    public string Resolve(string path) => path;

    public bool IsMountPoint(string path) => false;

    public void TakeOwnerOfParent(string path) => disk.Enter();

    public void CopyOwner(string from, string to) => disk.Enter();

    /// <summary>A move is atomic, so it is durable as soon as one of its two directories is.</summary>
    public void Synced(string directory) =>
        _unsynced.RemoveAll(move => SimulatedDisk.Parent(move.From) == directory || SimulatedDisk.Parent(move.To) == directory);

    public void Crash(SeededRandom random, Coverage coverage)
    {
        foreach ((string from, string to, bool isExchange) in Enumerable.Reverse(_unsynced).Where(_ => random.Chance(0.5)))
        {
            if (isExchange ? TryUndoExchange(from, to) : TryMove(to, from))
            {
                coverage.Count("disk: moves undone by a crash");
            }
        }

        Forget();
    }

    public void Forget()
    {
        _unsynced.Clear();
        _lockedInLife.Clear();
    }

    private string[] TreeOf(string path) =>
        [.. all.Keys.Where(found => found == path || found.StartsWith(path + "/", StringComparison.Ordinal))];

    private bool TryMove(string from, string to)
    {
        bool hasParent = SimulatedDisk.Parent(to).Length == 0 || all.ContainsKey(SimulatedDisk.Parent(to));
        if (!hasParent || all.ContainsKey(to) || disk.Find(to) is not null)
        {
            return false;
        }

        if (disk.Find(from) is { } file)
        {
            disk.Directory(from).SetDurably(Path.GetFileName(from), file: null);
            disk.Directory(to).SetDurably(Path.GetFileName(to), file);
            return true;
        }

        string[] tree = TreeOf(from);
        foreach (string directory in tree)
        {
            all[to + directory[from.Length..]] = all[directory];
            all.Remove(directory);
        }

        return tree.Length > 0;
    }

    private void Exchange(string one, string other)
    {
        if (!TryMove(one, one + "~") || !TryMove(other, one) || !TryMove(one + "~", other))
        {
            throw new SimulationFailure($"{one} and {other} cannot be exchanged: one of them is missing.");
        }
    }

    // A later move that has survived depends on the exchange.
    private bool TryUndoExchange(string one, string other)
    {
        bool hasBoth = all.ContainsKey(one) && all.ContainsKey(other);
        if (hasBoth)
        {
            Exchange(one, other);
        }

        return hasBoth;
    }

    private sealed class Reservation(Action release) : IDirectoryLock
    {
        public void AllowRemoval() { }

        public void Dispose() => release();
    }
}
