using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>A function can change without its code, for example with a setting. So each silo tries its own on some states.</summary>
internal sealed class IndexSample(StateIndex index)
{
    private const int SampleSize = 64;
    private const int MaxFailures = 3;

    private readonly Lock _gate = new();
    private (ulong Revision, int Failures) _last;

    /// <summary>Whether new builds have not helped, so the silo that builds gets other values than this one.</summary>
    public bool KeepsFailing => Last.Failures >= MaxFailures;

    private (ulong Revision, int Failures) Last
    {
        get
        {
            lock (_gate)
            {
                return _last;
            }
        }
    }

    /// <summary>Whether the first states have their entries. Changes nothing, and tries each build once.</summary>
    /// <param name="revision">Revision of the progress of a complete index.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<bool> PassesAsync(ulong revision, CancellationToken cancellation)
    {
        if (Last is var last && last.Revision == revision)
        {
            return last.Failures == 0;
        }

        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        List<Task<bool>> lacking = [];
        try
        {
            await foreach (ReadState state in index.ScanStatesAsync(null, cancellation).Take(SampleSize).ConfigureAwait(false))
            {
                lacking.Add(LacksEntryAsync(lattice, state, cancellation));
            }
        }
        catch (Exception e) when (IndexRepair.IsCausedByState(e))
        {
            // A damaged state says nothing about the function. It only makes the sample smaller.
        }

        bool passes = !(await Task.WhenAll(lacking).ConfigureAwait(false)).Contains(true);
        lock (_gate)
        {
            _last = _last.Revision == revision ? _last : (revision, passes ? 0 : _last.Failures + 1);
        }

        return passes;
    }

    private async Task<bool> LacksEntryAsync(ILatticeClient lattice, ReadState state, CancellationToken cancellation)
    {
        try
        {
            if (await index.EntryOfAsync(state, cancellation).ConfigureAwait(false) is not { } entry)
            {
                return false;
            }

            LatticeRecord? present = await lattice.GetAsync(entry, cancellation: cancellation).ConfigureAwait(false);
            if (present?.Value.Span.SequenceEqual(state.Id.Encode()) == true)
            {
                return false;
            }

            ReadState again = await index.States.ReadAsync(state.Id, cancellation).ConfigureAwait(false);
            return again.Record?.Revision == state.Record!.Revision;
        }
        catch (Exception e) when (IndexRepair.IsCausedByState(e))
        {
            // A newer version of the application may have written it, with its entry.
            return false;
        }
    }
}
