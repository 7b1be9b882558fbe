using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.LifeCycle;
using Lattice.Node.Operations;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Security;

/// <summary>The list of withdrawals. The simulation of whole nodes runs the recoveries themselves.</summary>
public sealed class WithdrawalTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Lists_unite_to_the_earliest_end_in_any_order_and_keep_unknown_kinds()
    {
        WithdrawalList one = ListOf(Of(Withdrawal.RotatedSecret, "shop", Now), Of("of a later version", "grain", Now));
        WithdrawalList other = ListOf(Of(Withdrawal.RotatedSecret, "shop", Now.AddDays(1)), Of(Withdrawal.RevokedToken, "bank", Now));

        WithdrawalList united = WithdrawalList.Decode(one.Union(other).Encode());

        Assert.Equal(other.Union(one).Encode(), united.Encode());
        Assert.Equal((3, Now), (united.Count, united.Restrict(Token("shop"), At(1)).ExpiresAt));
        Assert.Same(united, united.Union(other));
    }

    [Fact]
    public void A_full_list_forgets_its_oldest_entries_and_says_until_when()
    {
        Withdrawal[] all = [.. Enumerable.Range(0, 10_000).Select(i => Of(Withdrawal.RevokedToken, $"{i}", Now.AddSeconds(i)))];

        WithdrawalList list = ListOf(all);

        Assert.InRange(list.Count, 7_500, all.Length - 1);
        Assert.Equal(all[^(list.Count + 1)].At, list.ForgottenUntil);
        Assert.Same(list, list.With(all));
    }

    [Fact]
    public void Erasures_push_no_revoked_token_out_of_the_list()
    {
        Withdrawal revoked = Of(Withdrawal.RevokedToken, "bank", Now);
        IEnumerable<Withdrawal> erasures = Enumerable.Range(1, 10_000).Select(i => Of(Withdrawal.Erased, $"{i}", Now.AddSeconds(i)));

        WithdrawalList list = ListOf([
            revoked,
            .. erasures.Select(erasure => erasure with { Service = "shop", Revision = 1_900_000_000_000 }),
        ]);

        Assert.Equal(revoked, list.Find(Withdrawal.RevokedToken, revoked.Hash));
        Assert.InRange(list.Erasures.Length, 6_000, 9_999);
    }

    [Fact]
    public void Narrowed_rights_apply_until_the_tokens_contain_the_change()
    {
        TokenRecord wide = Token("shop") with { Certificate = "shop" };
        TokenRecord narrow = Token("shop") with { Role = LatticeRole.None, Grants = [new Grant(LatticeRole.Read, "shop/")] };
        Withdrawal change = Of(Withdrawal.ChangedRights, "shop", Now) with { Rights = narrow, Revision = 7 };
        WithdrawalList list = WithdrawalList.Decode(ListOf(change).Encode());

        Assert.Equal("--allow read:shop/", list.Restrict(wide, At(6)).DescribeOptions());
        Assert.Same(wide, list.Restrict(wide, At(8)));
        var recovered = new TokenLineage(ClusterTokens.Decode(At(6).EncodeNext(ClusterTokens.None)), revision: 100);
        Assert.Equal("--allow read:shop/", list.Restrict(wide, recovered).DescribeOptions());
        var recorded = new TokenLineage(ClusterTokens.Decode(recovered.EncodeNext(ClusterTokens.None, 7)), revision: 101);
        Assert.Same(wide, list.Restrict(wide, recorded));
    }

    [Fact]
    public void A_revocation_reaches_the_secrets_of_other_histories_but_no_new_token_of_that_name()
    {
        TokenRecord first = Token("shop");
        TokenRecord Secret(string secret) => first with { Hash = AccessToken.HashOf(secret) };
        WithdrawalList list = ListOf(WithdrawalList.None.Link(Secret("second"), first), WithdrawalList.None.Link(Secret("other"), first));
        list = list.With([list.Link(Secret("third"), Secret("second")), Of(Withdrawal.RevokedToken, "third", Now)]);

        Assert.Equal(Now, WithdrawalList.Decode(list.Encode()).Restrict(Secret("other"), At(1)).RevokedAt);
        Assert.Null(list.Restrict(Secret("created again"), At(1)).RevokedAt);
    }

    [Fact]
    public void A_restore_names_the_tokens_that_stay_valid_and_those_that_need_a_new_secret()
    {
        var backup = new ClusterTokens { Created = [Token("kept"), Token("rotated"), Token("in-file"), Token("root", LatticeRole.Admin)] };
        WithdrawalList carried = ListOf(Of(Withdrawal.RotatedSecret, "rotated", Now), Of(Withdrawal.RevokedToken, "root", Now));

        var tokens = new RestoredTokens(new SystemValue(1, backup.Encode()), [Token("in-file") with { RevokedAt = Now }], carried, Now);

        Assert.StartsWith("These tokens are valid after the restore: kept. ", tokens.DescribeValid(Now, false), StringComparison.Ordinal);
        Assert.NotNull(tokens.Withdrawals.Find(Withdrawal.RevokedToken, AccessToken.HashOf("in-file")));
        Assert.Collection(
            tokens.DescribeMissingSecrets(),
            text => Assert.Contains("restored moment: rotated. ", text, StringComparison.Ordinal),
            text => Assert.Contains("lattice token create NAME --role admin", text, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_archive_with_a_key_accepts_no_list_that_was_written_without_it()
    {
        using var folder = new TestFolder();
        using IArchiveTarget target = TargetAddress.Open(folder.Path);
        var store = new ObjectStore(target, TimeProvider.System, CancellationToken.None);
        var keys = new ArchiveKeys([new byte[ArchiveKeys.KeyBytes]]);
        var root = new ArchiveRoot(store, () => keys);
        await root.WithdrawalsOf(cluster: 1).CreateAsync(1, ListOf(Of(Withdrawal.RevokedToken, "shop", Now)).Encode());
        await new ArchiveRoot(store, () => ArchiveKeys.None)
            .WithdrawalsOf(cluster: 1)
            .CreateAsync(2, ListOf(Of(Withdrawal.RevokedToken, "operator", Now)).Encode());

        WithdrawalList found = (await ArchivedWithdrawals.ReadAsync(root, cluster: 1)).List!;

        Assert.NotNull(found.Restrict(Token("shop"), At(1)).RevokedAt);
        Assert.Null(found.Restrict(Token("operator"), At(1)).RevokedAt);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(90)]
    public void A_token_keeps_its_lifetime_if_it_is_rotated_again_after_a_recovery_has_lost_its_new_secret(int? days)
    {
        TimeSpan? lifetime = days * TimeSpan.FromDays(1);
        TokenRecord restored = Token("shop") with { ExpiresAt = Token("shop").CreatedAt + lifetime };
        var lost = new TokenRotation("shop", AccessToken.HashOf("lost"), TimeSpan.Zero, ExpiresAt: null);
        var before = new ClusterTokens { Created = [restored] };
        ClusterTokens rotated = before.WithRotated(lost.CreateSuccessor(restored, Now), lost.Retire([restored], Now), Now)!;
        WithdrawalList list = WithdrawalList.Decode(ListOf([.. TokenWithdrawals.FindEnded(rotated)]).Encode());

        var again = new TokenRotation("shop", AccessToken.HashOf("again"), TimeSpan.Zero, ExpiresAt: null);
        TokenRecord successor = again.CreateSuccessor(list.WithOwnLifetime(list.Restrict(restored, At(1))), Now.AddHours(1));

        Assert.Equal(lifetime, successor.ExpiresAt - successor.CreatedAt);
    }

    [Fact]
    public async Task Every_node_has_a_revocation_in_its_file_when_the_call_returns()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync(nodes: 3);
        string hash = AccessToken.HashOf(await cluster.CreateAsync("shop", "write:shop/"));

        await cluster.Operator.Administration.RevokeTokenAsync("shop", "test");

        Assert.All(cluster.Nodes.Nodes, node =>
            Assert.Contains(
                hash,
                File.ReadAllText(Path.Combine(cluster.Nodes.Settings(node).Storage.DataDirectory, WithdrawalFile.Name)),
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    [Full(Part.Security)]
    public async Task An_empty_node_names_the_tokens_of_the_node_that_a_forced_election_continues_from()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync(nodes: 3);
        await cluster.CreateAsync("shop", "write:shop/");
        await cluster.Nodes.StopAsync(1);
        await cluster.Nodes.StopAsync(2);
        Directory.Delete(cluster.Nodes.DataOf(2), recursive: true);
        await cluster.Nodes.StartAsync(2);
        var request = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.TransferLeadership,
            Node = 3,
            Who = "test",
        };

        OperationPlan plan = await cluster
            .Nodes[2]
            .Services.GetRequiredService<MajorityRecovery>()
            .AddWarningsAsync(request, new OperationPlan { Confirmation = "yes" });

        Assert.Contains("valid here: operator, shop.", plan.Warning, StringComparison.Ordinal);
    }

    private static TokenRecord Token(string name, LatticeRole role = LatticeRole.Write) =>
        new(name, role, AccessToken.HashOf(name), Now.AddDays(-1), ExpiresAt: null, RevokedAt: null);

    private static TokenLineage At(ulong revision) => new(ClusterTokens.None, revision);

    private static Withdrawal Of(string kind, string name, DateTimeOffset at) => new(kind, AccessToken.HashOf(name), at);

    private static WithdrawalList ListOf(params Withdrawal[] entries) => WithdrawalList.None.With(entries);
}
