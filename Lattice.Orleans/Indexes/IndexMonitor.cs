using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>The result of an inspection.</summary>
/// <param name="Progress">The progress of the index, with the obstacle that keeps it from being built.</param>
/// <param name="Stored">Its record.</param>
/// <param name="Builds">Whether this silo is the one that builds the index, and may do so now.</param>
internal sealed record IndexView(IndexProgress Progress, LatticeRecord? Stored, bool Builds = false)
{
    /// <summary>The membership before the inspection.</summary>
    public MembershipVersion Membership { get; init; }

    /// <summary>Whether the index is complete, and stays so while its record and the membership are unchanged.</summary>
    public bool IsSettled { get; init; }
}

/// <summary>
/// Decides whether an index is complete, and keeps its phase in the layout. It reads the progress before the silos. A silo without the
/// index announces itself before it resets the progress. So a build either sees that silo, or fails to store its next progress.
/// </summary>
internal sealed class IndexMonitor
{
    private const string OtherFunction = "The silos that host its grains have another function for it.";

    private readonly StorageLayout _layout;
    private readonly Func<CancellationToken, Task<bool>> _isMoving;
    private readonly IndexSample _sample;
    private volatile IndexView? _settled;

    /// <param name="index">The index.</param>
    /// <param name="layout">The layout of its storage.</param>
    /// <param name="silos">The silos of the application.</param>
    /// <param name="isMoving">Returns whether a former storage may have states that are not in Lattice.</param>
    public IndexMonitor(StateIndex index, StorageLayout layout, IndexSilos silos, Func<CancellationToken, Task<bool>> isMoving)
    {
        (Index, _layout, Silos, _isMoving) = (index, layout, silos, isMoving);
        (_sample, Claims) = (new IndexSample(index), new UniqueClaims(this, layout.Time));
    }

    public StateIndex Index { get; }

    public IndexSilos Silos { get; }

    public UniqueClaims Claims { get; }

    /// <summary>Whether the last inspection found the index complete, and the membership is still the same.</summary>
    public bool WasComplete => _settled?.Membership == Silos.Version;

    public ProgressRecord Record => new(Index.States, Index.Keys);

    /// <summary>Reads only the record, if that and the membership are as when the index was found complete.</summary>
    public async Task<IndexProgress> ReadAsync(CancellationToken cancellation) =>
        await Record.ReadAsync(cancellation).ConfigureAwait(false) is { } stored
        && _settled is { } known
        && (known.Membership, known.Stored!.Revision) == (Silos.Version, stored.Revision)
            ? known.Progress
            : (await InspectAsync(cancellation).ConfigureAwait(false)).Progress;

    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public async ValueTask RequireCompleteAsync(CancellationToken cancellation)
    {
        if (await ReadAsync(cancellation).ConfigureAwait(false) is { IsComplete: false } progress)
        {
            throw new IndexIncompleteException(
                $"The index {Index} is not complete, so the lookup could miss states. "
                    + (progress.Obstacle ?? $"Its build has read {progress.States} states. Repeat the lookup later.")
            );
        }
    }

    public async Task<IndexStatus> GetStatusAsync(CancellationToken cancellation)
    {
        IndexProgress progress = (await InspectAsync(cancellation).ConfigureAwait(false)).Progress;
        return new IndexStatus(progress.IsComplete, progress.States, progress.Obstacle);
    }

    /// <summary>Corrects the index. If some state cannot be added, the index is incomplete, and its build names that state.</summary>
    public async Task<IndexCheck> CheckAsync(CancellationToken cancellation)
    {
        IndexView view = await InspectAsync(cancellation).ConfigureAwait(false);
        if (Index.LocalKinds.Length == 0 && !view.Progress.IsComplete)
        {
            // With another function, this silo would replace the entries of those that host the grains.
            await RequireCompleteAsync(cancellation).ConfigureAwait(false);
        }

        try
        {
            IndexCheck check = await new IndexRepair(Index).CheckAsync(cancellation).ConfigureAwait(false);
            if (check.Duplicates > 0)
            {
                await ResetIfCompleteAsync().ConfigureAwait(false);
            }

            return check;
        }
        catch (Exception e) when (IndexRepair.IsCausedByState(e))
        {
            await ResetIfCompleteAsync().ConfigureAwait(false);
            throw;
        }

        Task ResetIfCompleteAsync() => Record.ResetAsync(Index.Layout!, progress => progress.IsComplete, cancellation);
    }

    /// <summary>Reads the progress, and resets it if the index may lack entries.</summary>
    public async Task<IndexView> InspectAsync(CancellationToken cancellation)
    {
        await _layout.RequireFollowedAsync(cancellation).ConfigureAwait(false);
        for (int conflicts = 0; conflicts < ProgressRecord.MaxConflicts; conflicts++)
        {
            MembershipVersion version = Silos.Version;
            if (await TryInspectAsync(cancellation).ConfigureAwait(false) is { } view)
            {
                view = view with { Membership = version };
                _settled = view.IsSettled ? view : null;
                return view;
            }
        }

        throw Record.TooManyConflicts();
    }

    private static IndexView Blocked(string? obstacle) => new(IndexProgress.None with { Obstacle = obstacle }, Stored: null);

    /// <summary>Returns the progress that is true after this survey, if no running silo is an obstacle.</summary>
    private static IndexProgress Update(IndexProgress progress, IndexLayout index, IndexSurvey survey)
    {
        ClusterMember[] strangers = Array.FindAll(survey.Strangers, silo => !IndexSilos.IsJoining(silo));
        ClusterMember[] unknown = Array.FindAll(strangers, silo => !progress.Outlived.Contains(silo.SiloAddress.ToParsableString()));
        if (
            index.Kinds.Except(progress.Kinds).Any()
            || (progress.Function ?? index.Function) != index.Function
            || Array.Exists(unknown, silo => silo.Status == SiloStatus.Dead)
        )
        {
            (progress, unknown) = (ProgressRecord.StartOf(index), strangers);
        }

        // Orleans forgets the classes of a silo when it ends, so the record has to say that it hosted none of the grains.
        return progress with
        {
            Outlived = unknown is [] ? progress.Outlived : [.. strangers.Select(silo => silo.SiloAddress.ToParsableString())],
        };
    }

    /// <summary>Returns null after a change, which has to be inspected again.</summary>
    private async Task<IndexView?> TryInspectAsync(CancellationToken cancellation)
    {
        ProgressRecord record = Record;
        LatticeRecord? stored = await record.ReadAsync(cancellation).ConfigureAwait(false);
        var before = IndexProgress.Decode(stored);
        IndexLayout[] all = await _layout.ReadAsync(cancellation).ConfigureAwait(false);
        IndexLayout? index = Array.Find(all, known => known.Id == record.Keys.Id && known.Phase != IndexPhase.Dropped);
        if (
            index is null
            || Index.Layout is not { } followed
            || index.Kinds.Except(followed.Kinds).Any()
            || index.Function != followed.Function
        )
        {
            await _layout.RefreshAsync(cancellation).ConfigureAwait(false);
            return Index.Layout is null ? Blocked(WhyNotFollowed(all)) : null;
        }

        if (before.IsSuspended)
        {
            return Blocked(before.Obstacle);
        }

        IndexSurvey survey = await Silos.SurveyAsync(index, cancellation).ConfigureAwait(false);
        string? obstacle = survey.Obstacle ?? await FindMoveAsync(cancellation).ConfigureAwait(false);
        await SetPhaseAsync(index, obstacle, survey, cancellation).ConfigureAwait(false);
        if (obstacle is not null)
        {
            await record.ResetAsync(index, progress => progress.HasAdvanced, cancellation).ConfigureAwait(false);
            return Blocked(obstacle);
        }

        if (Update(before, index, survey) is var progress && progress != before)
        {
            await record.StoreAsync(stored, progress, cancellation).ConfigureAwait(false);
            return null;
        }

        if (progress.IsComplete && !await _sample.PassesAsync(stored!.Revision, cancellation).ConfigureAwait(false))
        {
            return Index.LocalKinds is [] ? Blocked(OtherFunction) : await RejectBuildAsync(index, stored, survey).ConfigureAwait(false);
        }

        bool builds = survey.Builder == Silos.Self;
        bool isSettled = progress.IsComplete && !Array.Exists(survey.Strangers, IndexSilos.IsJoining);
        return new IndexView(progress, stored, builds) { IsSettled = isSettled };
    }

    private string WhyNotFollowed(IndexLayout[] all) =>
        Array.Exists(all, known => known.Names.Contains(Index.DeclaredName))
            ? OtherFunction
            : $"No silo with the index has a grain class with a state of the type {Index.Definition.State} in this storage. "
                + StateKind.Requirements;

    private async Task<string?> FindMoveAsync(CancellationToken cancellation) =>
        await _isMoving(cancellation).ConfigureAwait(false)
            ? "The storage has MoveFrom. The index is built when all states have been copied, or MoveFrom is removed."
            : null;

    private async Task SetPhaseAsync(IndexLayout index, string? obstacle, IndexSurvey survey, CancellationToken cancellation)
    {
        IndexPhase phase = obstacle is null ? IndexPhase.Maintained : IndexPhase.Proposed;
        if (survey.Builder == Silos.Self && (index.Phase, index.Obstacle) != (phase, obstacle))
        {
            await _layout.UpdateAsync(layout => layout.With(index.Id, Change), cancellation).ConfigureAwait(false);
        }

        IndexLayout Change(IndexLayout known) =>
            known.Phase == IndexPhase.Dropped ? known : known with { Phase = phase, Obstacle = obstacle };
    }

    /// <summary>Resets an index that has failed the sample. If that does not help, the silos have to stop building it.</summary>
    private async Task<IndexView?> RejectBuildAsync(IndexLayout index, LatticeRecord stored, IndexSurvey survey)
    {
        if (_sample.KeepsFailing)
        {
            Index.DisagreesWith = survey.Builder;
            await _layout.RefreshAsync(CancellationToken.None).ConfigureAwait(false);
        }

        await Record.StoreAsync(stored, ProgressRecord.StartOf(index), CancellationToken.None).ConfigureAwait(false);
        return null;
    }
}
