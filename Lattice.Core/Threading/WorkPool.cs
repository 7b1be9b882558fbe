using Lattice.Core.Disk;

namespace Lattice.Core.Threading;

/// <summary>
/// Threads for work that blocks on the disk, which would starve .NET's pool. They are started when they are first needed. The callers
/// limit how much work waits. Thread-safe.
/// </summary>
internal sealed class WorkPool(string name, int maxThreads, Action<Exception> fatal) : IDisposable
{
    private readonly Queue<Action> _waiting = new();
    private readonly List<Thread> _threads = [];
    private int _idle;
    private bool _isStopping;

    public void Run(Action work)
    {
        lock (_waiting)
        {
            if (_isStopping)
            {
                return;
            }

            _waiting.Enqueue(work);
            Monitor.Pulse(_waiting);
            if (_waiting.Count > _idle && _threads.Count < maxThreads)
            {
                _threads.Add(new Thread(Work) { Name = name, IsBackground = true });
                _threads[^1].Start();
            }
        }
    }

    /// <summary>Waits for the work that has begun. Other work never runs.</summary>
    public void Dispose()
    {
        lock (_waiting)
        {
            _isStopping = true;
            Monitor.PulseAll(_waiting);
        }

        _threads.ForEach(thread => thread.Join());
    }

    private void Work()
    {
        // A thread inherits the priority of the one that starts it, and the loops have a higher one.
        if (OperatingSystem.IsLinux() && Posix.Niceness() < 0)
        {
            Posix.SetNiceness(0);
        }

        while (Take() is { } work)
        {
            try
            {
                work();
            }
            catch (Exception e)
            {
                fatal(e);
            }
        }
    }

    private Action? Take()
    {
        lock (_waiting)
        {
            _idle++;
            while (_waiting.Count == 0 && !_isStopping)
            {
                Monitor.Wait(_waiting);
            }

            _idle--;
            return _isStopping ? null : _waiting.Dequeue();
        }
    }
}
