using System.IO.Pipelines;
using Lattice.Embedded.Connections;

namespace Lattice.Embedded.Security;

/// <summary>
/// Validates received data with a <see cref="ClientFrameInspector"/> before any other component reads it. Copies nothing.
/// </summary>
internal sealed class GuardedReader(PipeReader inner, ClientFrameInspector inspector, ResponseWriter answers, Action<string> refuse)
    : PipeReader
{
    private ReadResult _last;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        await answers.Taken.WaitAsync(cancellationToken).ConfigureAwait(false);
        _last = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
        Inspect();
        return _last;
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        if (!answers.Taken.IsCompleted || !inner.TryRead(out result))
        {
            return false;
        }

        _last = result;
        Inspect();
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        inspector.Taken(_last.Buffer.Slice(0, consumed).Length);
        _last = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

    private void Inspect()
    {
        if (inspector.Inspect(_last.Buffer) is { } problem)
        {
            refuse(problem);
            inner.AdvanceTo(_last.Buffer.Start);
            throw new ConnectionRefusedException(problem);
        }
    }
}

/// <summary>The connection was closed because of invalid data.</summary>
internal sealed class ConnectionRefusedException(string problem) : Exception($"The connection was closed: {problem}.");
