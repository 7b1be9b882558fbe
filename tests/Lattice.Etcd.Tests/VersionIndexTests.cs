using Google.Protobuf;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Protos;

namespace Lattice.Etcd.Tests;

public sealed class VersionIndexTests
{
    [Fact]
    public void The_count_of_a_range_equals_its_length_at_recent_revisions_through_deletes_rollbacks_and_compactions()
    {
        var random = new Random(1);
        var store = new Store();
        for (int step = 0; step < 3000; step++)
        {
            store.Apply(NextMutation());
            if (random.Next(10) == 0)
            {
                store.Rollback();
            }
            else if (random.Next(2) == 0)
            {
                store.Commit();
            }

            var range = new EtcdRange(AnyKey(), random.Next(5) == 0 ? EtcdRange.Zero : AnyKey());
            long revision = Math.Max(store.Latest.Revision - random.Next(20), Math.Max(1, store.Latest.Compacted));
            Assert.Equal(store.Index.Range(range, revision).Count(), store.Index.CountKeys(range, revision));
        }

        ByteString AnyKey() => ByteString.CopyFromUtf8($"{random.Next(200):D3}");

        Mutation NextMutation() =>
            random.Next(50) switch
            {
                0 => new Mutation { Compact = Math.Max(store.Latest.Compacted, store.Committed.Revision - 10) },
                < 15 => new Mutation
                {
                    Revision = store.Latest.Revision + 1,
                    Delete = new() { Key = AnyKey() },
                },
                _ => new Mutation
                {
                    Revision = store.Latest.Revision + 1,
                    Put = new() { Key = AnyKey() },
                },
            };
    }
}
