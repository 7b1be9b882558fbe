using Lattice.Client.Core.Applications;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Fuzzing.Targets;

/// <summary>
/// The batches of one client, through the checks of its node and into a state machine. Every replica executes a write, so an exception
/// there would stop the whole cluster. A client with grants for <c>shop/</c> must also neither see nor change the records of <c>bank/</c>.
/// </summary>
/// <remarks>
/// The first byte of an input chooses the client. Then come batches between separators, each after a byte that says whether it writes.
/// </remarks>
internal sealed class BatchTarget : IFuzzTarget
{
    public const byte Administrator = (byte)'A';
    public const byte Shop = (byte)'S';
    public const byte Write = (byte)'W';
    public const byte Query = (byte)'Q';

    // A node rejects a revision that no group has reached.
    private const ulong HighestRevision = 1UL << 53;

    private static readonly TokenRecord AdministratorToken = new("operator", LatticeRole.Admin, "", default, null, null);

    public static TokenRecord ShopToken { get; } =
        new("shop", LatticeRole.None, "", default, null, null) { Grants = [new Grant(LatticeRole.Write, "shop/")] };

    public static ReadOnlySpan<byte> Separator => "|~|"u8;

    private static ReadOnlySpan<byte> BankKey => "bank/1"u8;

    private static ReadOnlySpan<byte> Secret => "the secret of the bank"u8;

    public IEnumerable<byte[]> Examples() => BatchExamples.All();

    public bool Check(byte[] input)
    {
        bool isShop = input is [Shop, ..];
        TokenRecord token = isShop ? ShopToken : AdministratorToken;
        using var group = new VerifiedGroup();
        group.Apply(WriteBatch.EncodeInternal(TopicTable.Empty.With("shop/"u8).Store()));
        group.Apply(WriteBatch.Encode([new Command([], [Operation.Put(BankKey.ToArray(), Secret.ToArray())])]));

        bool isAccepted = true;
        ReadOnlyMemory<byte> batches = input.AsMemory(Math.Min(1, input.Length));
        foreach (Range range in batches.Span.Split(Separator))
        {
            ReadOnlyMemory<byte> marked = batches[range];
            ReadOnlyMemory<byte> batch = marked[Math.Min(1, marked.Length)..];
            ReadOnlyMemory<byte>? result = marked.Span is [Write, ..] ? ServeWrite(group, batch, token) : ServeQuery(group, batch, token);
            isAccepted &= result is not null;
            Assert.False(isShop && result?.Span.IndexOf(Secret) >= 0, "The shop has read the record of the bank.");
        }

        Assert.True(!isShop || Secret.SequenceEqual(group.State.Get(BankKey)), "The shop has changed the record of the bank.");
        group.CheckRestart();
        return isAccepted;
    }

    /// <summary>Returns null if the batch is rejected as a whole, or if one of its commands is malformed.</summary>
    private static ReadOnlyMemory<byte>? ServeWrite(VerifiedGroup group, ReadOnlyMemory<byte> batch, TokenRecord token)
    {
        // A node also reads the batch for these purposes, before it knows that the batch is valid.
        BatchQuotas.FindLimited(batch.Span, onlyGrowing: false);
        RecordSearch.FindReplacing(batch.Span, ProviderRecords.IsMembership);
        RecordSearch.FindGrowingOnly(batch.Span, ProviderRecords.IsOfUpkeep);
        RetrySafety.IsSafe(batch.Span);
        WriteBatchParts.ReadCommands(batch, out _);
        long estimate = new ResultSizeEstimate(group.State.Limits).Of(batch.Span);

        bool isRejected =
            BatchPermissions.CheckWrites(batch.Span, token) is not null
            || RequestCount.IsInternal(batch.Span)
            || ReservedRecords.Check(batch, () => Permissions.Of(token).IsAdministrator, out ulong revision) is not null
            || revision > HighestRevision;
        if (isRejected)
        {
            return null;
        }

        ReadOnlyMemory<byte> result = group.Apply(TimeToLive.Limit(batch));
        Assert.InRange(result.Length, 1, estimate);
        if (WriteBatch.DecodeResults(result).Any(command => command.Reason == RefusalReason.Malformed))
        {
            return null;
        }

        return result;
    }

    /// <summary>Returns null if the batch is rejected.</summary>
    private static ReadOnlyMemory<byte>? ServeQuery(VerifiedGroup group, ReadOnlyMemory<byte> batch, TokenRecord token)
    {
        RecordSearch.FindGets(batch.Span, ProviderRecords.IsKeyOfMembership);
        QueryBatchParts.ReadKeys(batch);
        QueryBatchParts.ReadPage(batch);
        if (BatchPermissions.CheckQueries(batch, token) is not null)
        {
            return null;
        }

        // The replica answers a watch, not the state machine. So only its permissions are checked here.
        if (ChangeQuery.Is(batch.Span) && ChangeQuery.TryDecode(batch) is { } watch)
        {
            Assert.False(!Permissions.Of(token).IsAdministrator && watch.Contains(BankKey), "The shop may watch the record of the bank.");
            return ReadOnlyMemory<byte>.Empty;
        }

        ReadOnlyMemory<byte> result = group.State.Query(batch);
        if (QueryBatchParts.RefusalOf(result) == RefusalReason.Malformed)
        {
            return null;
        }

        return result;
    }
}
