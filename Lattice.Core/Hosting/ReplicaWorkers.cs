using System.Collections.Concurrent;
using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Threading;

namespace Lattice.Core.Hosting;

/// <summary>
/// The threads that run the replicas of a node. A replica always runs on the same thread, so nothing within a group needs a lock, and
/// the group's data stays in the cache of one core. The system group has an additional thread, so that it never waits for data groups.
/// </summary>
internal sealed class ReplicaWorkers : IDisposable
{
    private readonly Worker[] _workers;
    private readonly IReplicaTransport _transport;

    // Workers that have not finished the latest tick.
    private int _inTick;

    public ReplicaWorkers(
        int threads,
        TimeProvider time,
        IReplicaTransport transport,
        Action<Exception> fatal,
        SocketPoller? sockets = null
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threads, 1);
        _transport = transport;
        _workers = new Worker[1 + threads];
        for (int i = 0; i < _workers.Length; i++)
        {
            _workers[i] = new Worker(i, new ThreadParker(i == IndexOf(group: 1) ? sockets : null), time, transport, TickEnded, fatal);
        }
    }

    public void Schedule(Replica replica) => _workers[IndexOf(replica.Group)].Schedule(replica);

    public void Start()
    {
        foreach (Worker worker in _workers)
        {
            worker.Start();
        }
    }

    /// <summary>
    /// Called when all replicas are scheduled for a tick. Their messages leave together when the last replica has run, so that the node
    /// sends one frame to each peer. A busy thread delays the others until the next tick at most.
    /// </summary>
    public void FlushAfterTick()
    {
        if (Interlocked.Exchange(ref _inTick, _workers.Length) != 0)
        {
            _transport.FlushAll();
        }

        foreach (Worker worker in _workers)
        {
            worker.MarkEndOfTick();
        }
    }

    private long IndexOf(uint group) => group == 0 ? 0 : 1 + (group % (_workers.Length - 1));

    private void TickEnded()
    {
        if (Interlocked.Decrement(ref _inTick) == 0)
        {
            _transport.FlushAll();
        }
    }

    /// <summary>Ends the threads after their current replica. Replicas scheduled later never run.</summary>
    public void Dispose()
    {
        foreach (Worker worker in _workers)
        {
            worker.Dispose();
        }
    }

    private sealed class Worker : IDisposable
    {
        private const int Niceness = -5;

        // The messages of a group wait at most this long for the turns of further groups.
        private static readonly TimeSpan LongestPass = TimeSpan.FromMilliseconds(2);

        // Null marks the end of a tick.
        private readonly ConcurrentQueue<Replica?> _ready = new();
        private readonly Queue<PendingAnswer> _answers = new();
        private readonly ThreadParker _parker;
        private readonly List<Replica> _waiting = [];
        private readonly List<Replica> _stepped = [];
        private readonly TimeProvider _time;
        private readonly IReplicaTransport _transport;
        private readonly Action _tickEnded;
        private readonly Action<Exception> _fatal;
        private readonly Thread _thread;
        private volatile bool _stopping;
        private bool _started;

        public Worker(
            int number,
            ThreadParker parker,
            TimeProvider time,
            IReplicaTransport transport,
            Action tickEnded,
            Action<Exception> fatal
        )
        {
            _parker = parker;
            _time = time;
            _transport = transport;
            _tickEnded = tickEnded;
            _fatal = fatal;
            _thread = new Thread(Work) { Name = $"lattice-replicas-{number}", IsBackground = true };
        }

        public void MarkEndOfTick() => Add(null);

        public void Schedule(Replica replica) => Add(replica);

        private void Add(Replica? replica)
        {
            // Peers and the log may still schedule replicas after the end. These never run.
            if (!_stopping)
            {
                _ready.Enqueue(replica);
                _parker.Wake();
            }
        }

        public void Start()
        {
            _started = true;
            _thread.Start();
        }

        public void Dispose()
        {
            _stopping = true;
            _parker.Wake();
            if (_started && _thread != Thread.CurrentThread)
            {
                _thread.Join();
            }
        }

        private void Work()
        {
            // An interruption of this thread delays whole groups. A niceness that was set for the process is kept.
            if (OperatingSystem.IsLinux() && Posix.Niceness() == 0)
            {
                Posix.SetNiceness(Niceness);
            }

            PendingAnswer.OfThread = _answers;
            try
            {
                while (!_stopping)
                {
                    RunPass();

                    // Does not spin: the other groups, the log and the transport need the cores.
                    if (_ready.IsEmpty)
                    {
                        _parker.Sleep(UntilNextWake());
                    }
                }
            }
            catch (Exception e)
            {
                // A replica that failed within a step must not continue: the node stops.
                _fatal(e);
            }

            SendAnswers();
        }

        private void SendAnswers()
        {
            while (_answers.TryDequeue(out PendingAnswer? answer))
            {
                answer.Execute();
            }
        }

        /// <summary>
        /// Steps the replicas that are due. Together they wake the log once, and send one frame to each peer. The leaders among them then
        /// execute their next entries, while the disks and the followers write these.
        /// </summary>
        private void RunPass()
        {
            ScheduleOverdue();
            int due = _ready.Count;
            if (due > 1)
            {
                using WakeBatch wakes = WakeBatch.Begin();
                StepReady(due);
            }
            else
            {
                StepReady(due);
            }

            _transport.Flush();
            SendAnswers();
            foreach (Replica replica in _stepped)
            {
                long began = _time.GetTimestamp();
                replica.Loop.ExecuteAhead();
                replica.Counters.Ran(_time.GetElapsedTime(began));
            }

            _stepped.Clear();
            SendAnswers();
        }

        private void StepReady(int due)
        {
            long began = _time.GetTimestamp();
            for (int left = due; left > 0 && !_stopping && _ready.TryDequeue(out Replica? replica); left--)
            {
                if (replica is null)
                {
                    _tickEnded();
                    continue;
                }

                Step(replica, isShared: due > 1);
                if (_time.GetElapsedTime(began) > LongestPass)
                {
                    return;
                }
            }
        }

        private void Step(Replica replica, bool isShared)
        {
            long began = _time.GetTimestamp();
            replica.Step(isShared);
            replica.Counters.Ran(_time.GetElapsedTime(began));
            _stepped.Add(replica);
            bool waits = replica.WakeAt != long.MaxValue;
            if (waits && !_waiting.Contains(replica))
            {
                _waiting.Add(replica);
            }
        }

        /// <summary>Schedules replicas that delay writes to form larger batches, when the delay is over.</summary>
        private void ScheduleOverdue()
        {
            for (int i = _waiting.Count - 1; i >= 0; i--)
            {
                Replica replica = _waiting[i];
                if (replica.WakeAt == long.MaxValue)
                {
                    _waiting.RemoveAt(i);
                }
                else if (replica.WakeAt <= _time.GetTimestamp())
                {
                    replica.Schedule();
                }
            }
        }

        private TimeSpan UntilNextWake()
        {
            long next = long.MaxValue;
            foreach (Replica replica in _waiting)
            {
                next = Math.Min(next, replica.WakeAt);
            }

            if (next == long.MaxValue)
            {
                return Timeout.InfiniteTimeSpan;
            }

            return TimeSpan.FromSeconds(Math.Max(0, next - _time.GetTimestamp()) / (double)_time.TimestampFrequency);
        }
    }
}
