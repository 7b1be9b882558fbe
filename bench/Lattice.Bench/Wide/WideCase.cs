namespace Lattice.Bench.Wide;

/// <summary>One feature through one interface.</summary>
/// <param name="Interface">What the user calls.</param>
/// <param name="Feature">Its row, in which <c>N</c> is the size.</param>
/// <param name="Size">The small size. The large one is ten times that.</param>
/// <param name="PrepareAsync">Gets a fresh name and a size, stores the data, and returns the measured call.</param>
internal sealed record WideCase(string Interface, string Feature, int Size, Func<string, int, Task<Func<Task>>> PrepareAsync)
{
    /// <summary>For a call that needs no data.</summary>
    public static WideCase Of(string through, string feature, int size, Func<string, int, Task> call) =>
        new(through, feature, size, (name, n) => Task.FromResult<Func<Task>>(() => call(name, n)));

    /// <summary>For a call on the data that one step stores.</summary>
    public static WideCase After(Func<string, int, Task> store, string through, string feature, int size, Func<string, int, Task> call) =>
        new(through, feature, size, async (name, n) =>
        {
            await store(name, n);
            return () => call(name, n);
        });

    public static Task RepeatAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, (i, _) => new ValueTask(call(i)));
}
