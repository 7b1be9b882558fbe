using System.Text.Json;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Core.Erasures;

/// <summary>Carries out an <see cref="ErasurePlan"/>. <c>docs/internals/erasure.md</c> has the reasons for the order.</summary>
/// <param name="client">The client.</param>
/// <param name="plan">The plan.</param>
/// <param name="askSilo">Has a running silo of a set do a part of the work.</param>
/// <param name="time">Measures the wait for the silos.</param>
internal sealed class GrainErasure(ILatticeClient client, ErasurePlan plan, Func<SiloRequest, Task> askSilo, TimeProvider time)
{
    private static readonly TimeSpan SiloDelay = SiloRequests.Interval + TimeSpan.FromSeconds(1);

    private readonly ErasureMarks _marks = new(client, plan.Service);

    /// <summary>Returns the name of each kind that has records, and their number.</summary>
    public static Dictionary<string, long> Describe(IReadOnlyDictionary<OwnedKind, long> records) =>
        records
            .Where(kind => kind.Value > 0)
            .OrderBy(kind => kind.Key)
            .ToDictionary(kind => JsonNamingPolicy.KebabCaseLower.ConvertName($"{kind.Key}"), kind => kind.Value);

    /// <summary>Returns the number of the removed records of each kind.</summary>
    /// <exception cref="InvalidOperationException">The cluster cannot erase the grains now.</exception>
    public async Task<Dictionary<string, long>> RunAsync(CancellationToken cancellation)
    {
        AnnouncedSilo[] silos = await new LayoutRecords(client, plan.Service).ReadSilosAsync(cancellation).ConfigureAwait(false);
        string[] sets = [.. silos.Select(silo => silo.Cluster).Distinct()];
        EraseReply listed = await CloseAndWithdrawAsync(hasSilos: silos.Length > 0, cancellation).ConfigureAwait(false);
        IEnumerable<Erasure> erasures = plan.Erased.Hashes.Select(hash => new Erasure(hash, listed.AtMs));

        // A silo that fails here must not keep the records from being deleted. Its failure is reported at the end.
        Task unsubscribed = AskAsync(sets.Take(1), new ReleaseRequest(plan.Grains, [.. SubscriptionsOf(areShared: true)], Deactivated: []));
        await unsubscribed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var sweep = new ErasureSweep(client, plan.Service, plan.Erased, plan.Ranges);
        var removed = (await sweep.RemoveAsync(cancellation).ConfigureAwait(false)).ToDictionary();
        await (silos is [] ? sweep.RemoveActivationsAsync(cancellation) : Task.CompletedTask).ConfigureAwait(false);
        await Task.WhenAll(erasures.Select(erasure => _marks.NoteDeletedAsync(erasure, cancellation))).ConfigureAwait(false);
        await unsubscribed.ConfigureAwait(false);

        // Each set of silos has activations of its own. A further one also has the former subscriptions in its memory.
        string[] released = [.. plan.Grains, .. SubscriptionsOf(areShared: false)];
        await Task.WhenAll(
                AskAsync(sets.Take(1), new ReleaseRequest([], [], released)),
                AskAsync(sets.Skip(1), new ReleaseRequest([], [], [.. released, .. SubscriptionsOf(areShared: true)]))
            )
            .ConfigureAwait(false);

        removed[OwnedKind.Subscriptions] = plan.Subscriptions.Count;
        return listed.LacksArchive
            ? throw new LatticeException(
                "The records are deleted, but the archive has not stored the erasure. If all nodes were lost now, a restore would bring "
                    + "the grains back. Repeat the erasure when 'lattice status' shows no failure of the archive."
            )
            : Describe(removed);

        Task AskAsync(IEnumerable<string> asked, ReleaseRequest request) =>
            request is (_, [], []) ? Task.CompletedTask : Task.WhenAll(asked.Select(set => askSilo(new(Release: request) { Set = set })));
    }

    /// <summary>Returns the ids of the grains in which Orleans keeps them.</summary>
    private IEnumerable<string> SubscriptionsOf(bool areShared) =>
        from found in plan.Subscriptions
        where found.IsShared == areShared
        let record = GrainRecord.Of(found.Key.Span)
        where record is not null
        select $"{record.Type}/{record.Key}";

    private async Task<EraseReply> CloseAndWithdrawAsync(bool hasSilos, CancellationToken cancellation)
    {
        string[] hashes = [.. plan.Erased.Hashes];
        try
        {
            await Task.WhenAll(hashes.Select(hash => _marks.CloseAsync(hash, cancellation))).ConfigureAwait(false);
            await Task.Delay(hasSilos ? SiloDelay : TimeSpan.Zero, time, cancellation).ConfigureAwait(false);
            await RequireNoOpenCommitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidOperationException or OperationCanceledException)
        {
            await Task.WhenAll(hashes.Select(_marks.ReopenAsync)).ConfigureAwait(false);
            throw;
        }

        EraseReply reply = await IErasingClient.WithdrawAsync(client, new EraseArguments(plan.Service, hashes)).ConfigureAwait(false);
        if (reply.Refusal is { } refusal)
        {
            await Task.WhenAll(hashes.Select(_marks.ReopenAsync)).ConfigureAwait(false);
            throw ErasurePlan.Refusal(refusal);
        }

        await Task.WhenAll(hashes.Select(hash => _marks.KeepClosedAsync(hash, cancellation))).ConfigureAwait(false);
        return reply;
    }

    /// <summary>Other grains of a transaction would abort it if the grain that has decided it no longer knew its outcome.</summary>
    private async Task RequireNoOpenCommitAsync(CancellationToken cancellation)
    {
        byte[] folder = RecordKey.Prefix(plan.Service, Folders.Transactions);
        foreach (KeyRange range in plan.Ranges.Where(range => range.From.Span.StartsWith(folder)))
        {
            byte[] key = [.. range.From.Span, .. "header"u8];
            LatticeRecord? header = await client.GetAsync(key, cancellation: cancellation).ConfigureAwait(false);
            if (header is not null && TransactionalRecords.ReadHeader(header.Value) is { Commits: [_, ..] })
            {
                throw ErasurePlan.Refusal(
                    $"The grain {RecordOwner.Of(key, [])?.Grain} has committed a transaction that other grains have not confirmed yet. "
                        + "Try again. If that does not help, call the grain once."
                );
            }
        }
    }
}
