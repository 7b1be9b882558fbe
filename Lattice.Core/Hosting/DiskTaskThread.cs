namespace Lattice.Core.Hosting;

/// <summary>Flushes full memtables to the state engine.</summary>
internal sealed class StateFlushThread(Action<Exception> fatal) : IDisposable
{
    // Retry interval while the volume is full.
    private static readonly TimeSpan PauseWhenFull = TimeSpan.FromSeconds(1);

    private readonly AutoResetEvent _due = new(initialState: false);
    private Thread? _thread;
    private volatile bool _stopping;

    public void Start(NodeCore core)
    {
        _thread = new Thread(() => Work(core)) { Name = "lattice-state", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Requests a flush. Thread-safe. Before the start and after the end, the next checkpoint flushes instead.</summary>
    public void Wake()
    {
        if (!_stopping)
        {
            _due.Set();
        }
    }

    /// <summary>Stops after the current flush.</summary>
    public void Dispose()
    {
        _stopping = true;
        _due.Set();
        _thread?.Join();
    }

    private void Work(NodeCore core)
    {
        try
        {
            TimeSpan timeout = Timeout.InfiniteTimeSpan;
            while (true)
            {
                _due.WaitOne(timeout);
                if (_stopping)
                {
                    return;
                }

                timeout = core.Checkpoints.FlushMemTables() ? Timeout.InfiniteTimeSpan : PauseWhenFull;
            }
        }
        catch (Exception e)
        {
            // Effects that the engine does not accept would be lost after the next log compaction.
            fatal(e);
        }
    }
}
