using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.NodeSimulation.Operators;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Archives.Life;

/// <summary>
/// Sixty days of a cluster with an archive. The hours between two steps pass at once, on the wall clocks only. In each step something
/// befalls the archive, the application writes, and after one round of checking the archive is compared with what has happened.
/// </summary>
internal sealed class ArchiveLife
{
    private static readonly TimeSpan Length = TimeSpan.FromDays(60);

    // The nodes learn each other's clocks with their next messages.
    private static readonly TimeSpan ClocksSpread = TimeSpan.FromSeconds(2);

    private readonly SeededRandom _random;
    private readonly Site _site;
    private readonly SimulatedBucket _bucket;
    private readonly ArchiveReader _reader;
    private readonly ArchiveChecks _checks;
    private readonly Dictionary<string, ulong> _createdMs = new(StringComparer.Ordinal);
    private readonly List<byte[]> _keyFile;
    private readonly int _keepDays;
    private ArchiveKeys _keys;
    private Era _era = new(0);
    private TimeSpan _lapsed;
    private TimeSpan _clockError;
    private int _writes;

    private ArchiveLife(RunOptions options)
    {
        _random = new SeededRandom(options.Seed);
        PooledClock clock = PooledClock.Create();
        SimulatedCluster cluster = CreateCluster(clock, new Trace(clock, options.Trace), new Coverage());
        _bucket = new SimulatedBucket(cluster, _random.Fork()) { Created = NoteObject };
        _keyFile = _random.Chance(0.7) ? [NewKey()] : [];
        (_keys, _keepDays) = (new ArchiveKeys([.. _keyFile]), _random.Pick([3, 7, 14]));
        _site = new Site(cluster, _bucket, _random.Fork());
        _reader = new ArchiveReader(cluster, _bucket, () => _keys, _random.Fork());
        _checks = new ArchiveChecks(cluster, _reader, TimeSpan.FromDays(_keepDays), _random.Fork());
    }

    private SimulatedCluster Cluster => _site.Cluster;

    private ulong TrueMs => Moment.Of(Cluster.Clock.GetUtcNow() + _lapsed);

    private ulong NodesMs => Moment.Of(Cluster.Clock.GetUtcNow() + _lapsed + _clockError);

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        var life = new ArchiveLife(options);
        return life.Cluster.Execute(options.Seed, life.Run);
    }

    private SimulatedCluster CreateCluster(VirtualClock clock, Trace trace, Coverage coverage)
    {
        ClusterProfile profile = NodeRun.DrawProfile(_random.Fork()) with
        {
            Nodes = 3,
            Shards = 1,
            Replicas = 0,
            ClockSkew = TimeSpan.Zero,
        };
        return new SimulatedCluster(profile, new FormerFault(null), clock, _random.Fork(), trace, coverage);
    }

    private void Run()
    {
        (string Name, Action Happen)[] events =
        [
            ("a clean, long stop", () => StopForLong(isOfApplications: false)),
            ("a stop of applications", () => StopForLong(isOfApplications: true)),
            ("clocks ahead", () => SetClocksWrong(TimeSpan.FromDays(_random.Pick([0.5, 7, 400])))),
            ("clocks behind", () => SetClocksWrong(TimeSpan.FromDays(_random.Pick([-0.5, -7])))),
            ("an outage of the target", Outage),
            ("a lost object", () => Lose([_random.Pick([.. _bucket.Names])])),
            ("lost objects of today", () =>
                Lose([.. _bucket.Names.OrderBy(name => _createdMs[name]).TakeLast(12).Where(_ => _random.Chance(0.3))])
            ),
            ("a lost segment during a long snapshot", LoseSegmentDuringSnapshot),
            ("an emptied target", () => Lose([.. _bucket.Names])),
            ("a rule of the bucket", ExpireObjects),
            ("a new key", ChangeKey),
            ("a node with other settings", MisconfigureNode),
            ("a restore", Restore),
            ("a copy", RunCopy),
        ];
        _site.Configure(_keys, _keepDays);
        _site.Start();
        WriteAndCheck();
        while (_lapsed < Length)
        {
            Lapse(TimeSpan.FromHours(_random.Between(12, 30)));
            WriteAndCheck();
            if (_random.Chance(0.25))
            {
                (string name, Action happen) = _random.Pick(events);
                Cluster.Trace.Line(0, $"EVENT at {Moment.Text(TrueMs)}: {name}");
                Cluster.Coverage.Count($"archive life: {name}");
                happen();
                WriteAndCheck();
            }
        }
    }

    private void WriteAndCheck()
    {
        Write();
        _site.Wait(Site.Round);
        _site.WaitForArchive(NodesMs);
        Cluster.Await("the checks", async () =>
        {
            await _checks.AssignTimelinesAsync(_era);
            await _checks.CheckStatusAsync(_site.NewestMs);
            await _checks.CheckOffersAsync(TrueMs);
        });
    }

    private void Write() => Write(_site.Write);

    private void Write(Action<int> write)
    {
        (ulong sentMs, ulong trulySentMs) = (NodesMs, TrueMs);
        write(++_writes);

        // A write under clocks that are behind gets its true time if it is collected after their correction.
        _era.Add(sentMs, Math.Max(NodesMs, TrueMs), _writes);
        _checks.Truth.Add(trulySentMs, TrueMs, _writes);
    }

    private void Lapse(TimeSpan time)
    {
        _lapsed += time;
        _site.SetClocks(_lapsed + _clockError);
        _site.Wait(ClocksSpread);
    }

    private void BeginEra(int number)
    {
        Cluster.Await("the timelines", () => _checks.AssignTimelinesAsync(_era));
        _era = new Era(number);
    }

    private void StopForLong(bool isOfApplications)
    {
        if (isOfApplications)
        {
            Write(number => _site.StopApplications(TimeSpan.FromSeconds(_random.Pick([0, 3, 25, 50])), number));
        }
        else
        {
            Write();
            _site.Stop();
        }

        Cluster.Await("the last moment", async () =>
        {
            await _checks.AssignTimelinesAsync(_era);
            Offer last = await _checks.FindLastOfProductionAsync();
            if ((await _reader.RestoreAsync(last.Timeline, last.ToMs)).Number is var found && found != _writes)
            {
                throw new SimulationFailure($"After a clean stop, the archive ends with the number {found} instead of {_writes}.");
            }
        });
        Lapse(TimeSpan.FromDays(_random.Between(1, 16)));
        ulong startedMs = TrueMs;
        _site.Start();

        // Until then, the present depends on objects from before the stop, which a rule of the bucket may delete.
        Cluster.Await("the first snapshot after the stop", async () =>
        {
            while (!_bucket.Names.Any(name => name.Contains("/snapshots/", StringComparison.Ordinal) && _createdMs[name] >= startedMs))
            {
                await Cluster.DelayAsync(200);
            }
        });
    }

    private void SetClocksWrong(TimeSpan error)
    {
        _bucket.IsAway = _random.Chance(0.3);
        SetClockError(error);
        Write();
        _site.Wait(_random.Between(0, 3) * Site.Round);
        SetClockError(TimeSpan.Zero);
        _bucket.IsAway = false;
    }

    private void SetClockError(TimeSpan error)
    {
        if (error < _clockError)
        {
            BeginEra(_era.Latest);
        }

        _clockError = error;
        Lapse(TimeSpan.Zero);
    }

    private void Outage()
    {
        _bucket.IsAway = true;
        _site.Restart(_site.Archiver);
        for (int writes = _random.Between(1, 3); writes > 0; writes--)
        {
            Lapse(TimeSpan.FromHours(1));
            Write();
        }

        Lapse(TimeSpan.FromHours(1));
        _bucket.IsAway = false;
    }

    private void Lose(string[] names)
    {
        Array.ForEach(names, _bucket.Lose);
        Cluster.Await("the loss", () => _checks.ForgiveLossAsync());

        // A check that is under way may miss the loss. In a slow bucket, each takes about as long as the pause between them.
        _site.Wait(3 * Site.Round);
    }

    /// <summary>The status must not wait for the upload to learn of the loss.</summary>
    private void LoseSegmentDuringSnapshot()
    {
        (int heldBefore, _bucket.HoldsParts) = (_bucket.HeldParts, true);
        Lapse(TimeSpan.FromHours(25));
        Cluster.Await("the upload of a snapshot", async () =>
        {
            while (_bucket.HeldParts == heldBefore)
            {
                await Cluster.DelayAsync(200);
            }
        });
        Write();
        _site.WaitForArchive(NodesMs);
        Lose([_bucket.Names.Where(name => name.Contains("/log/", StringComparison.Ordinal)).MaxBy(name => _createdMs[name])!]);
        Write();
        _site.Wait(Site.Round);
        if (_site.NewestMs is > 0 and var untilMs)
        {
            Cluster.Await("the check of the status", () => _checks.CheckStatusAsync(untilMs));
        }

        _bucket.HoldsParts = false;
    }

    /// <summary>A rule that leaves three days more than <c>keep_days</c> must not cost a promised moment.</summary>
    private void ExpireObjects()
    {
        ulong oldMs = Moment.Before(TrueMs, TimeSpan.FromDays(_keepDays + 3));
        Array.ForEach([.. _bucket.Names.Where(name => _createdMs[name] < oldMs)], _bucket.Lose);
        Cluster.Await("the rule", () => _checks.ForgiveLossAsync(protectedFromMs: Moment.Before(TrueMs, TimeSpan.FromDays(_keepDays))));
    }

    /// <summary>The operator follows the procedure, but may delete the former key too early.</summary>
    private void ChangeKey()
    {
        if (_keys.Current is null)
        {
            return;
        }

        byte[] next = NewKey();
        _keyFile.Insert(0, next);
        _site.Configure(_keys = new ArchiveKeys([.. _keyFile]), _keepDays);
        WriteAndCheck();
        if (_random.Chance(0.5))
        {
            _keyFile.RemoveRange(1, _keyFile.Count - 1);
            _site.Configure(_keys = new ArchiveKeys([next]), _keepDays);
            Lose([]);
        }
    }

    private void MisconfigureNode()
    {
        int node = _random.Pick(Cluster.Machines).Id;
        _site.KeepDays[node] = 1;
        if (_keys.Current is not null)
        {
            _site.Keys[node] = _random.Pick([_keys, ArchiveKeys.None, new ArchiveKeys([NewKey()])]);
        }

        _site.Restart(node);
        _site.MakeArchiver(node);
        Write();
        _site.Wait(2 * Site.Round);
        _site.Configure(_keys, _keepDays);
        _site.Restart(node);
    }

    private void Restore()
    {
        _site.Kill();
        (int number, Backup backup) = ExportPromisedMoment();
        _checks.MakePromisesLast();
        BeginEra(number);
        _checks.Truth.Add(TrueMs, TrueMs, number);
        _site.Restore(backup);
        _site.Start();
    }

    /// <summary>A second cluster is restored with the files of production, except that it keeps only a day.</summary>
    private void RunCopy()
    {
        (int number, Backup backup) = ExportPromisedMoment();
        var copy = new Site(CreateCluster(Cluster.Clock, Cluster.Trace, Cluster.Coverage), _bucket, _random.Fork());
        copy.Configure(_keys, keepDays: 1);
        copy.SetClocks(_lapsed);
        copy.Restore(backup);
        try
        {
            copy.Start();
            copy.WaitForArchive(NodesMs);
            copy.Wait(Site.Round);
        }
        finally
        {
            copy.Cluster.Machines.ToList().ForEach(machine => machine.Process?.Die());
        }

        copy.Kill();
        var era = new Era(number);
        _checks.Copies.Add(era);
        Cluster.Await("the timeline of the copy", () => _checks.AssignTimelinesAsync(era));
    }

    private (int Number, Backup Backup) ExportPromisedMoment()
    {
        (int, Backup) exported = default;
        Cluster.Await("the export", async () =>
        {
            (Timeline timeline, ulong atMs) = await _checks.PickPromiseAsync();
            exported = await _reader.RestoreAsync(timeline, atMs);
        });
        return exported;
    }

    private byte[] NewKey() => [.. _random.NextGuid().ToByteArray(), .. _random.NextGuid().ToByteArray()];

    private void NoteObject(string name, byte[] content)
    {
        const int FlagsAt = 5;
        const int Encrypted = 2;
        _createdMs[name] = TrueMs;
        bool hasRecords = name.Contains("/log/", StringComparison.Ordinal) || name.Contains("/parts/", StringComparison.Ordinal);
        if (hasRecords && _keys.Current is not null && (content[FlagsAt] & Encrypted) == 0)
        {
            Cluster.Fail($"The object {name} of an encrypted archive is in plain text.");
        }
    }
}
