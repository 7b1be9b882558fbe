using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Access;
using static Lattice.EndToEnd.Tests.Released.ReleasedSecuredData;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>Tokens, etcd's users, and the encrypted archive and backup of a release must work with this version.</summary>
[Full(Part.Upgrade)]
public sealed class ReleasedSecuredDataTests : IDisposable
{
    private const int NotPermitted = 77;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly SecuredNode _node = new(LatticeBinary.Path);

    public static TheoryData<string> Versions => ["0.4.0", "0.5.0", "0.6.0"];

    public void Dispose() => _node.Dispose();

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Grants_quotas_and_etcd_users_of_a_release_are_enforced(string version)
    {
        Unpack(version);

        _node.Start();

        Assert.Equal("latest", _node.Succeed("get shop/stage"));
        AssertGrantsAreEnforced();
        await AssertQuotaRejectsAsync("full", AccessRefusal.BytesQuota);
        await AssertQuotaRejectsAsync("limited", AccessRefusal.RequestQuota);
        AssertEtcdUserKeepsPasswordAndRole();
    }

    [Fact]
    public void A_restore_names_the_tokens_if_a_version_without_a_list_may_have_withdrawn_one()
    {
        Unpack("0.6.0");
        _node.Start();
        _node.Succeed("token revoke limited");
        _node.Cluster[1].Terminate();

        ProcessResult restore = _node.Cluster.Run("restore", "1", _node.Backup, "--key-file", _node.KeyFile);

        restore.AssertSucceeded();
        Assert.Contains(
            "valid after the restore: full, operator, shop, viewer.",
            restore.Output + restore.Errors,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void An_encrypted_backup_of_a_release_is_verified_and_restored(string version)
    {
        Unpack(version);
        Directory.Delete(_node.Cluster.DataOf(1), recursive: true);

        _node.Succeed($"backup verify {_node.Backup} --key-file {_node.KeyFile}");
        _node.Succeed($"restore 1 {_node.Backup} --key-file {_node.KeyFile}");
        _node.Start();

        Assert.Equal("backed-up", _node.RunAs("shop", "get shop/stage").Output);
        AssertEtcdUserKeepsPasswordAndRole();
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void An_encrypted_archive_of_a_release_is_verified_and_restored_to_a_moment(string version)
    {
        Unpack(version);
        Directory.Delete(_node.Cluster.DataOf(1), recursive: true);
        string moment = File.ReadAllText(_node.PathOf(MomentFile));

        // Before the start, because a running node deletes the objects that are older than keep_days.
        Assert.Contains("digests of all 3 groups match", _node.Succeed("archive verify --timeline 1"), StringComparison.Ordinal);
        ProcessResult outdated = _node.Cluster.Run("archive", "verify");
        Assert.Equal((1, true), (outdated.ExitCode, outdated.Errors.Contains("The archive ends at", StringComparison.Ordinal)));
        Assert.Contains("digests of all 3 groups match", _node.Succeed($"restore 1 --at {moment}"), StringComparison.Ordinal);
        _node.Start();

        Assert.Equal("archived", _node.RunAs("shop", "get shop/stage").Output);
        AssertEtcdUserKeepsPasswordAndRole();
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void The_archive_of_a_release_is_continued_in_the_same_timeline(string version)
    {
        Unpack(version);

        _node.Start();
        _node.Cluster.WaitForArchive(DateTimeOffset.UtcNow);

        Assert.Matches(@"\n1 .* first\n$", _node.Succeed("archive list"));
        _node.Succeed("archive verify");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void Commands_for_tokens_and_archives_print_all_fields_of_a_release(string version)
    {
        Unpack(version);
        _node.Start();
        _node.Cluster.WaitForArchive(DateTimeOffset.UtcNow);

        foreach (string[] line in File.ReadLines(_node.PathOf(JsonFile)).Select(line => line.Split('\t')))
        {
            // The usage is incomplete until the node has counted the records.
            Eventually.Holds(() => DifferencesOf(command: line[0], released: line[1]), differences => differences.Length == 0, Timeout);
        }
    }

    [Theory]
    [InlineData("0.6.0")]
    public void A_request_that_a_release_has_answered_for_a_token_gets_that_answer_again(string version)
    {
        Unpack(version);
        var receipts = new ReleasedReceipts(_node.Folder, _node.ApiAddress, File.ReadAllText(_node.TokenFileOf("shop")));
        receipts.SetClockOf(_node.Cluster);

        _node.Start();
        _node.Cluster.WaitUntilListening(1);

        receipts.AssertRepetitionsAreNotExecuted();
    }

    private string DifferencesOf(string command, string released)
    {
        string printed = _node.Succeed($"{command} --json");
        return string.Join('\n', ReleasedJson.Compare(JsonElement.Parse(released), JsonElement.Parse(printed), command));
    }

    private void Unpack(string version)
    {
        var released = new ReleasedSecuredData(version);
        if (!released.Exists)
        {
            released.Create();
            Assert.Fail($"The file of version {version} was missing, and has been created. Commit it.");
        }

        released.Unpack(_node);
    }

    private void AssertGrantsAreEnforced()
    {
        _node.RunAs("shop", "put shop/order 1").AssertSucceeded();
        Assert.Equal("green", _node.RunAs("shop", "get catalog/tea").Output);
        Assert.Equal(NotPermitted, _node.RunAs("shop", "put catalog/tea black").ExitCode);
        Assert.Equal(NotPermitted, _node.RunAs("shop", "get full/record").ExitCode);

        Assert.Equal("green", _node.RunAs("viewer", "get catalog/tea").Output);
        Assert.Equal(NotPermitted, _node.RunAs("viewer", "get shop/stage").ExitCode);

        Assert.Equal(NotPermitted, _node.RunAs("revoked", "get catalog/tea").ExitCode);
    }

    private void AssertEtcdUserKeepsPasswordAndRole()
    {
        Assert.Equal("registry/pod\nrunning\n", _node.Etcdctl(EtcdUser, EtcdPassword, "get registry/pod").Output);
        Assert.Contains("permission denied", _node.Etcdctl(EtcdUser, EtcdPassword, "get other").Errors, StringComparison.Ordinal);
        Assert.Contains("authentication failed", _node.Etcdctl(EtcdUser, "wrong", "get registry/pod").Errors, StringComparison.Ordinal);
    }

    /// <summary>Writes until a write is rejected. After its start, a node accepts writes while it counts the usage.</summary>
    private async Task AssertQuotaRejectsAsync(string token, AccessRefusal quota)
    {
        LatticeClientOptions options = _node.Cluster.ClientOptions();
        options.Token = await File.ReadAllTextAsync(_node.TokenFileOf(token));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);

        Exception? rejection = await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(() => client.PutAsync($"{token}/a", "")),
            thrown => thrown is not null,
            Timeout,
            $"a write of '{token}' is rejected"
        );

        Assert.Equal(quota, Assert.IsType<LatticeQuotaException>(rejection).Quota);
    }
}
