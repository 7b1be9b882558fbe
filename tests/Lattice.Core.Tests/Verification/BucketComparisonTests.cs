using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Tests.State;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.Verification;

/// <summary>
/// Narrows a difference between two replicas to the differing records while the healthy one continues to execute entries.
/// </summary>
public sealed class BucketComparisonTests : IDisposable
{
    // All records are in one bucket, so intact ones are compared, too.
    private readonly StateFixture _wrong = Filled();
    private readonly StateFixture _healthy = Filled();

    public void Dispose()
    {
        _wrong.Dispose();
        _healthy.Dispose();
    }

    [Fact]
    public void Equal_states_have_no_difference()
    {
        Assert.Empty(Compare(out BucketResponse response));
        Assert.Empty(response.Buckets);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_changed_record_is_reported_with_both_rows(bool healthyGoesOn)
    {
        byte[] row = _wrong.Engine.Get(_wrong.Machine.Keys.Record(B("{t}3")))!;
        byte[] right = [.. row];
        row[^1] ^= 1;
        _wrong.Machine.Records.Overwrite(B("{t}3"), row);
        GoOn(healthyGoesOn);
        DivergentRecord found = Assert.Single(Compare(out BucketResponse response));
        Assert.Equal("{t}3", S(found.Key));
        Assert.Equal(row, found.Own!.Value.ToArray());
        Assert.Equal(right, found.Expected!.Value.ToArray());
        Assert.Contains(DigestTable.BucketOf(B("{t}3")), response.Buckets);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_record_with_a_wrong_value_but_a_valid_hash_is_reported(bool healthyGoesOn)
    {
        _wrong.Machine.Records.Overwrite(B("{t}3"), new StateRecord(_wrong.Group, B("{t}3"), 1, 0, B("other")).RawRow!);
        GoOn(healthyGoesOn);
        Assert.Equal("{t}3", S(Assert.Single(Compare(out _)).Key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_record_is_reported(bool healthyGoesOn)
    {
        Lose("{t}4");
        GoOn(healthyGoesOn);
        DivergentRecord found = Assert.Single(Compare(out _));
        Assert.Equal(("{t}4", true, true), (S(found.Key), found.Own is null, found.Expected is not null));
    }

    [Fact]
    public void An_expiry_that_the_healthy_replica_has_changed_since_is_no_difference()
    {
        _healthy.Level = FeatureLevels.Newest;
        _healthy.WriteOne(new WriteBatchBuilder().Command().Do(Operation.Expire(B("{t}3"), TimeSpan.FromMinutes(1))));

        Assert.NotNull(_healthy.Read("{t}3")?.ExpiresAt);
        Assert.Empty(Compare(out _));
    }

    [Fact]
    public void A_wrong_expiry_with_a_valid_hash_is_reported_when_both_replicas_are_at_the_same_entry()
    {
        LatticeRecord right = _wrong.Read("{t}3")!;
        var wrong = new StateRecord(_wrong.Group, B("{t}3"), right.Revision, expiry: 2_000_000, right.Value.Span);
        _wrong.Machine.Records.Overwrite(B("{t}3"), wrong.RawRow!);

        Assert.Equal("{t}3", S(Assert.Single(Compare(out _)).Key));
    }

    [Fact]
    public void An_additional_record_is_reported_when_both_replicas_are_at_the_same_entry()
    {
        _wrong.Machine.Records.Overwrite(B("{t}surplus"), new StateRecord(_wrong.Group, B("{t}surplus"), 1, 0, B("1")).RawRow!);
        DivergentRecord found = Assert.Single(Compare(out _));
        Assert.Equal(("{t}surplus", true, true), (S(found.Key), found.Expected is null, found.IsExpectedKnown));
        _healthy.Put("{t}later", "1");
        Assert.Empty(Compare(out _));
    }

    [Fact]
    public void Later_writes_of_the_healthy_replica_are_no_difference()
    {
        GoOn(true);
        Assert.Empty(Compare(out BucketResponse response));
        Assert.NotEmpty(response.Buckets);
    }

    [Fact]
    public void A_flipped_bit_beyond_the_transmitted_part_of_a_long_value_is_found()
    {
        byte[] value = new byte[20_000];
        _wrong.WriteOne(new WriteBatchBuilder().Command().Put(B("{t}long"), value));
        _healthy.WriteOne(new WriteBatchBuilder().Command().Put(B("{t}long"), value));
        byte[] row = RecordRows.Get(_wrong.Engine, _wrong.Machine.Keys.Record(B("{t}long")))!;
        row[^1] ^= 1;
        _wrong.Machine.Records.Overwrite(B("{t}long"), row);
        DivergentRecord found = Assert.Single(Compare(out _));
        Assert.Equal("{t}long", S(found.Key));
        Assert.InRange(found.Own!.Value.Length, 4096, 5000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_record_is_reported_wrongly_if_a_bucket_has_more_records_than_are_sent(bool isFirstLost)
    {
        foreach (StateFixture f in new[] { _wrong, _healthy })
        {
            var batch = new WriteBatchBuilder();
            for (int i = 0; i < 4_200; i++)
            {
                batch.Command().Put(B($"{{t}}many-{i:D5}"), B("1"));
            }

            f.Write(batch);
        }

        string lost = isFirstLost ? "{t}0" : "{t}many-00100";
        Lose(lost);
        IReadOnlyList<DivergentRecord> found = Compare(out BucketResponse response);
        Assert.False(response.IsComplete);
        Assert.Equal(lost, S(Assert.Single(found).Key));
    }

    [Fact]
    public void Request_and_reply_survive_encoding_and_decoding()
    {
        Lose("{t}4");
        using GroupSnapshot own = _wrong.Machine.OpenSnapshot();
        using GroupSnapshot theirs = _healthy.Machine.OpenSnapshot();
        BucketRequest request = EvidenceCodec.DecodeBucketRequest(EvidenceCodec.Encode(BucketComparison.Ask(own)));
        BucketResponse response = EvidenceCodec.DecodeBucketResponse(EvidenceCodec.Encode(BucketComparison.Answer(theirs, request)));
        Assert.Equal("{t}4", S(Assert.Single(BucketComparison.Compare(own, response)).Key));
    }

    [Fact]
    public void Each_step_that_reads_the_whole_group_can_be_cancelled()
    {
        Lose("{t}4");
        using GroupSnapshot own = _wrong.Machine.OpenSnapshot();
        using GroupSnapshot theirs = _healthy.Machine.OpenSnapshot();
        BucketRequest request = BucketComparison.Ask(own);
        BucketResponse response = BucketComparison.Answer(theirs, request);
        var cancelled = new CancellationToken(canceled: true);

        Assert.Throws<OperationCanceledException>(() => BucketComparison.Ask(own, cancelled));
        Assert.Throws<OperationCanceledException>(() => BucketComparison.Answer(theirs, request, cancelled));
        Assert.Throws<OperationCanceledException>(() => BucketComparison.Compare(own, response, cancelled));
    }

    private static StateFixture Filled()
    {
        var f = new StateFixture();
        var batch = new WriteBatchBuilder();
        for (int i = 0; i < 10; i++)
        {
            batch.Command().Put(B($"{{t}}{i}"), B($"value {i}")).Command().Put(B($"other-{i}"), B($"value {i}"));
        }

        f.Write(batch);
        f.Put("{t}last", "1");
        return f;
    }

    private void GoOn(bool goesOn)
    {
        if (goesOn)
        {
            _healthy.Put("{t}1", "changed since");
            _healthy.Put("{t}new", "written since");
            _healthy.Delete("{t}2");
            _healthy.Put("other-1", "changed since");
        }
    }

    private void Lose(string key)
    {
        using StateBatch batch = _wrong.Engine.CreateBatch();
        batch.Delete(_wrong.Machine.Keys.Record(B(key)));
        _wrong.Engine.Write(batch);
    }

    private IReadOnlyList<DivergentRecord> Compare(out BucketResponse response)
    {
        using GroupSnapshot own = _wrong.Machine.OpenSnapshot();
        using GroupSnapshot theirs = _healthy.Machine.OpenSnapshot();
        response = BucketComparison.Answer(theirs, BucketComparison.Ask(own));
        return BucketComparison.Compare(own, response);
    }
}
