using Lattice.Core.Disk;
using Lattice.Core.Threading;

namespace Lattice.Core.Log;

/// <summary>
/// Flushes the node's log on its own thread. Records appended during a flush form the next batch; an idle log is flushed as soon
/// as a record arrives. A second thread preallocates the next segment, so that a rotation does not wait until megabytes of zeros
/// are written.
/// </summary>
internal sealed class LogWriter : IAsyncDisposable
{
    /// <summary>Shortest and longest retry delay while the disk is full.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LastRetry = TimeSpan.FromSeconds(1);

    /// <summary>Retry delay for preallocating a segment while the disk is full.</summary>
    private static readonly TimeSpan PrepareRetry = TimeSpan.FromSeconds(1);

    private const int Awake = 0;
    private const int WaitsForUrgent = 1;
    private const int WaitsForAny = 2;

    private readonly WriteAheadLog _log;
    private readonly TimeProvider _time;
    private readonly ILogObserver _observer;
    private readonly TimeSpan _sealAfter;
    private readonly ThreadParker _parker = new();
    private readonly object _prepareSignal = new();
    private readonly Thread _writer;
    private readonly Thread _preparer;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waits;
    private volatile bool _stopping;
    private volatile Exception? _prepareFailure;
    private bool _prepareEnded;
    private bool _full;
    private long _lastSync;

    /// <summary>Starts the threads.</summary>
    /// <param name="log">The log; from now on, only this writer may flush it.</param>
    /// <param name="sealAfter">Idle time after which <see cref="WriteAheadLog.Seal"/> is called. Default: one second.</param>
    public LogWriter(WriteAheadLog log, TimeProvider time, ILogObserver observer, TimeSpan? sealAfter = null)
    {
        _log = log;
        _time = time;
        _observer = observer;
        _sealAfter = sealAfter ?? TimeSpan.FromSeconds(1);
        _lastSync = time.GetTimestamp();
        _log.Appended = Wake;
        _writer = new Thread(Run) { IsBackground = true, Name = "lattice-log" };
        _preparer = new Thread(Prepare) { IsBackground = true, Name = "lattice-log-prepare" };
        _preparer.Start();
        _writer.Start();
    }

    /// <summary>
    /// Flushes pending records, seals the log and ends the threads. If the disk is full, pending records are dropped; none of
    /// them was acknowledged. The log stays open for reading.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _stopping = true;
        _parker.Wake();

        lock (_prepareSignal)
        {
            Monitor.Pulse(_prepareSignal);
        }

        await _ended.Task.ConfigureAwait(false);
        _log.Appended = null;
    }

    private void Wake()
    {
        // The writer announces that it waits, then looks for work. An appender publishes work, then checks whether the writer
        // waits. With a full fence between both steps on either side, at least one sees the other, so no record is left pending.
        Interlocked.MemoryBarrier();
        int waits = Volatile.Read(ref _waits);
        if (waits == WaitsForAny || (waits == WaitsForUrgent && _log.HasUrgent))
        {
            _parker.Wake();
        }
    }

    private void Run()
    {
        try
        {
            while (!_stopping)
            {
                Work work = WaitForWork();
                if (work != Work.Stop)
                {
                    WriteOnce(work);
                }
            }

            End();
        }
        catch (Exception e)
        {
            _observer.Failed(e);
        }
        finally
        {
            _stopping = true;
            lock (_prepareSignal)
            {
                _prepareEnded = true;
                Monitor.Pulse(_prepareSignal);
            }

            _preparer.Join();
            _ended.SetResult();
        }
    }

    /// <summary>Waits for work. Urgent records are flushed at once, others within <see cref="LogOptions.SyncInterval"/>.</summary>
    private Work WaitForWork()
    {
        try
        {
            while (true)
            {
                bool lazy = _log.HasPending || _log.HasUnsynced;
                Volatile.Write(ref _waits, lazy ? WaitsForUrgent : WaitsForAny);
                Interlocked.MemoryBarrier();
                if (_prepareFailure is { } failure)
                {
                    throw new DiskFailedException(
                        "The next segment of the write-ahead log could not be created: " + failure.Message,
                        failure
                    );
                }

                if (_stopping)
                {
                    return Work.Stop;
                }

                if (_log.HasUrgent)
                {
                    return Work.Flush;
                }

                // A record arrived meanwhile. Pending records have a deadline, so compute the wait again.
                if (!lazy && _log.HasPending)
                {
                    continue;
                }

                TimeSpan wait =
                    lazy ? _log.Options.SyncInterval - _time.GetElapsedTime(_lastSync)
                    : _log.IsSealed ? Timeout.InfiniteTimeSpan
                    : _sealAfter - _time.GetElapsedTime(_lastSync);
                if (wait <= TimeSpan.Zero && wait != Timeout.InfiniteTimeSpan)
                {
                    return lazy ? Work.Flush : Work.Seal;
                }

                _parker.Sleep(wait);
            }
        }
        finally
        {
            Volatile.Write(ref _waits, Awake);
        }
    }

    private void WriteOnce(Work work)
    {
        TimeSpan retry = FirstRetry;
        while (true)
        {
            try
            {
                if (work == Work.Seal)
                {
                    _log.Seal();
                    _lastSync = _time.GetTimestamp();
                }
                else
                {
                    Flush();
                }

                if (_full)
                {
                    _full = false;
                    _observer.DiskAvailable();
                }

                _observer.Flushed(_log.DurableSequence);
                if (_log.WantsNextSegment)
                {
                    lock (_prepareSignal)
                    {
                        Monitor.Pulse(_prepareSignal);
                    }
                }

                return;
            }
            catch (DiskFullException e)
            {
                if (!_full)
                {
                    _full = true;
                    _observer.Full(e.Message);
                }

                // Records written before the disk became full need not wait until there is space.
                _log.Sync();
                _observer.Flushed(_log.DurableSequence);
            }

            if (_stopping)
            {
                return;
            }

            _parker.Sleep(retry);

            retry = retry * 2 < LastRetry ? retry * 2 : LastRetry;
        }
    }

    private void Flush()
    {
        long start = _time.GetTimestamp();
        LogFlush flush = _log.Write();
        TimeSpan write = _time.GetElapsedTime(start);
        TimeSpan sync = TimeSpan.Zero;
        if (_log.Options.SyncOnWrite || _time.GetElapsedTime(_lastSync) >= _log.Options.SyncInterval)
        {
            start = _time.GetTimestamp();
            _log.Sync();
            _lastSync = _time.GetTimestamp();
            sync = _time.GetElapsedTime(start, _lastSync);
        }

        _observer.Measured(flush, write, sync);
    }

    private void End()
    {
        try
        {
            _log.Seal();
            _observer.Flushed(_log.DurableSequence);
        }
        catch (DiskFullException e)
        {
            if (!_full)
            {
                _observer.Full(e.Message);
            }

            _log.Sync();
            _observer.Flushed(_log.DurableSequence);
        }
    }

    private void Prepare()
    {
        try
        {
            lock (_prepareSignal)
            {
                while (!_prepareEnded)
                {
                    Monitor.Wait(_prepareSignal);
                    while (!_prepareEnded && _log.WantsNextSegment)
                    {
                        MakeNextSegment();
                    }
                }
            }
        }
        catch (Exception e)
        {
            _prepareFailure = e;
            _parker.Wake();
        }
    }

    private void MakeNextSegment()
    {
        Monitor.Exit(_prepareSignal);
        bool full = false;
        try
        {
            _log.PrepareNextSegment();
        }
        catch (DiskFullException)
        {
            // Not a failure yet: the current segment has free space. Once it has none, the flush reports the full disk.
            full = true;
        }
        finally
        {
            Monitor.Enter(_prepareSignal);
        }

        if (full && !_prepareEnded)
        {
            Monitor.Wait(_prepareSignal, PrepareRetry);
        }
    }

    private enum Work
    {
        Stop,
        Flush,
        Seal,
    }
}
