using Lattice.Core.Disk;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Disk;

/// <summary>
/// The disk of one simulated machine. It guarantees exactly what <see cref="IDisk"/> does: after a crash, each unsynced sector
/// and each unsynced name may be there or not.
/// </summary>
internal sealed class SimulatedDisk(SeededRandom random, PowerSwitch power, Coverage coverage) : IDisk
{
    private readonly SortedDictionary<string, DirectoryContent> _directories = new(StringComparer.Ordinal);
    private SimulatedDirectories? _tree;

    IDirectories IDisk.Directories => Tree;

    public SimulatedDirectories Tree => _tree ??= new SimulatedDirectories(this, _directories);

    public long Capacity { get; set; } = long.MaxValue;

    /// <summary>Makes every sync fail until the next crash.</summary>
    public bool FailSyncs { get; set; }

    /// <summary>Probability that a read fails.</summary>
    public double ReadFailure { get; set; }

    /// <summary>A misdirected write that has not taken effect yet.</summary>
    public MisdirectedWrite? Misdirected { get; set; }

    /// <summary>For a lying disk, which confirms a sync at once: receives the actual sync, to run it later.</summary>
    public Action<Action>? SyncLater { get; set; }

    /// <summary>Incremented by each crash, to detect the use of handles of a dead process.</summary>
    public int Life { get; private set; }

    /// <summary>Bytes used by all files.</summary>
    public long Used
    {
        get
        {
            long sum = 0;
            foreach (DirectoryContent directory in _directories.Values)
            {
                foreach (FileContent file in directory.Files.Values)
                {
                    sum += file.Length;
                }
            }

            return sum;
        }
    }

    public void CreateDirectory(string path)
    {
        Enter();
        for (string current = Normal(path); current.Length > 0; current = current[..current.LastIndexOf('/')])
        {
            _directories.TryAdd(current, new DirectoryContent());
        }
    }

    public IReadOnlyList<string> List(string directory)
    {
        Enter();
        return _directories.TryGetValue(Normal(directory), out DirectoryContent? found) ? [.. found.Files.Keys] : [];
    }

    public bool Exists(string path)
    {
        Enter();
        return Find(path) is not null;
    }

    public IDiskFile Open(string path, DiskFileMode mode)
    {
        Enter();
        path = Normal(path);
        FileContent? file = Find(path);
        if (mode != DiskFileMode.Create)
        {
            return new SimulatedFile(
                this,
                path,
                file ?? throw new FileNotFoundException($"{path}: no such file."),
                mode != DiskFileMode.Read
            );
        }

        if (file is not null)
        {
            throw new IOException($"{path}: exists already.");
        }

        if (Used >= Capacity)
        {
            throw new DiskFullException($"{path}: cannot be created, the volume is full.");
        }

        file = new FileContent();
        Directory(path).Add(Name(path), file);
        return new SimulatedFile(this, path, file, writable: true);
    }

    public void Rename(string from, string to)
    {
        Enter();
        if (Find(from) is null)
        {
            throw new FileNotFoundException($"{from}: no such file.");
        }

        if (!string.Equals(Parent(from), Parent(to), StringComparison.Ordinal))
        {
            throw new IOException($"{from} cannot be renamed to {to}: another directory.");
        }

        Directory(from).Rename(Name(from), Name(to));
    }

    public void Delete(string path)
    {
        Enter();
        if (Find(path) is not null)
        {
            Directory(path).Remove(Name(path));
        }
    }

    public void SyncDirectory(string directory)
    {
        bool failing = power.FailsNow();
        if (failing)
        {
            PowerSwitch.Fail();
        }

        FailIfBroken(directory);
        Tree.Synced(Normal(directory));
        if (_directories.TryGetValue(Normal(directory), out DirectoryContent? found))
        {
            found.Sync();
        }
    }

    public long FreeBytes(string path)
    {
        Enter();
        return Capacity == long.MaxValue ? Capacity : Math.Max(0, Capacity - Used);
    }

    public long UsedBytes(string directory, string linkName) => Used;

    public long TotalBytes(string path)
    {
        Enter();
        return Capacity;
    }

    /// <summary>Power failure: a random part of the unsynced changes is lost.</summary>
    public void Crash()
    {
        Life++;
        FailSyncs = false;
        Misdirected = null;
        foreach (DirectoryContent directory in _directories.Values)
        {
            directory.Crash(random, coverage);
        }

        Tree.Crash(random, coverage);
    }

    /// <summary>The process died: its handles are invalid, its writes remain, synced or not.</summary>
    public void ProcessDied()
    {
        Life++;
        FailSyncs = false;
        Misdirected = null;
    }

    /// <summary>
    /// Durably removes the files below a directory, optionally only those with a file name suffix, as an operator does on a
    /// stopped node.
    /// </summary>
    public void Remove(string directory, string ending = "")
    {
        foreach (string path in FilesBelow(directory).Where(path => path.EndsWith(ending, StringComparison.Ordinal)))
        {
            Directory(path).Remove(Name(path));
        }

        foreach ((string path, DirectoryContent content) in _directories)
        {
            if (path.StartsWith(Normal(directory), StringComparison.Ordinal))
            {
                content.Sync();
            }
        }
    }

    /// <summary>Replaces the disk with an empty one.</summary>
    public void Wipe()
    {
        Life++;
        _directories.Clear();
        Tree.Forget();
    }

    /// <summary>A backup of what is durable now.</summary>
    public SimulatedDiskImage Image()
    {
        Dictionary<string, DirectoryContent> copy = new(StringComparer.Ordinal);
        foreach ((string path, DirectoryContent directory) in _directories)
        {
            copy.Add(path, directory.CloneDurable());
        }

        return new SimulatedDiskImage(copy);
    }

    /// <summary>Replaces everything with a backup.</summary>
    public void Restore(SimulatedDiskImage image)
    {
        Wipe();
        foreach ((string path, DirectoryContent directory) in image.Directories)
        {
            _directories.Add(path, directory.CloneDurable());
        }
    }

    public FileContent? Find(string path) =>
        _directories.TryGetValue(Parent(path), out DirectoryContent? directory) ? directory.Files.GetValueOrDefault(Name(path)) : null;

    /// <summary>Paths of all files below a directory, recursively.</summary>
    public IReadOnlyList<string> FilesBelow(string directory)
    {
        List<string> paths = [];
        foreach ((string path, DirectoryContent content) in _directories)
        {
            if (path.StartsWith(Normal(directory), StringComparison.Ordinal))
            {
                paths.AddRange(content.Files.Keys.Select(name => path + "/" + name));
            }
        }

        return paths;
    }

    internal bool PowerFailsNow() => power.FailsNow();

    internal void Enter()
    {
        if (power.FailsNow())
        {
            PowerSwitch.Fail();
        }
    }

    internal void FailIfBroken(string path)
    {
        if (FailSyncs)
        {
            coverage.Count("disk: syncs failed");
            throw new DiskFailedException($"{path}: fdatasync failed.");
        }
    }

    internal void FailIfUnreadable(string path)
    {
        if (ReadFailure > 0 && random.Chance(ReadFailure))
        {
            coverage.Count("disk: reads failed");
            throw new DiskFailedException($"{path}: input/output error.");
        }
    }

    internal void Reserve(string path, long more)
    {
        if (more > 0 && Capacity != long.MaxValue && Used + more > Capacity)
        {
            coverage.Count("disk: refused, full");
            throw new DiskFullException($"{path}: {more} more bytes do not fit, the volume is full.");
        }
    }

    internal DirectoryContent Directory(string path) =>
        _directories.TryGetValue(Parent(path), out DirectoryContent? directory)
            ? directory
            : throw new DirectoryNotFoundException($"{path}: no such directory.");

    // On Windows, the product joins paths with backslashes.
    internal static string Normal(string path) => path.Replace('\\', '/').TrimEnd('/');

    internal static string Parent(string path) => Normal(Path.GetDirectoryName(path)!);

    private static string Name(string path) => Path.GetFileName(path);
}

internal sealed record SimulatedDiskImage(IReadOnlyDictionary<string, DirectoryContent> Directories);
