namespace Lattice.Orleans.Tests;

/// <summary>Lets a silo go on. Orleans' own handler would end the process.</summary>
internal sealed class RecordedStop : IFatalErrorHandler
{
    public TaskCompletionSource<string?> Reason { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null) =>
        Reason.TrySetResult(context);
}
