namespace Lattice.Core.Threading;

/// <summary>Runs a task that blocks on the disk whenever it is requested, and repeats it until it succeeds.</summary>
internal sealed class DiskTaskThread(string name, Action<Exception> fatal) : IDisposable
{
    // Retry interval while the volume is full.
    private static readonly TimeSpan PauseWhenFull = TimeSpan.FromSeconds(1);

    private readonly AutoResetEvent _due = new(initialState: false);
    private Thread? _thread;
    private volatile bool _stopping;

    /// <param name="task">Returns false if it has to be repeated.</param>
    /// <param name="interval">Pause after which it runs without a request; null: it never does.</param>
    public void Start(Func<bool> task, TimeSpan? interval = null)
    {
        _thread = new Thread(() => Work(task, interval ?? Timeout.InfiniteTimeSpan)) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Requests a run. Thread-safe. Has no effect after the end.</summary>
    public void Wake()
    {
        if (!_stopping)
        {
            _due.Set();
        }
    }

    /// <summary>Stops after the current run.</summary>
    public void Dispose()
    {
        _stopping = true;
        _due.Set();
        _thread?.Join();
    }

    private void Work(Func<bool> task, TimeSpan interval)
    {
        try
        {
            TimeSpan timeout = interval;
            while (true)
            {
                _due.WaitOne(timeout);
                if (_stopping)
                {
                    return;
                }

                timeout = task() ? interval : PauseWhenFull;
            }
        }
        catch (Exception e)
        {
            // The node cannot continue: effects that the engine does not accept would be lost after the next log compaction.
            fatal(e);
        }
    }
}
