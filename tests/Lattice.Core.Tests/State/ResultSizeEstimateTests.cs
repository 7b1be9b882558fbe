using Lattice.Core.Commands;

namespace Lattice.Core.Tests.State;

public sealed class ResultSizeEstimateTests
{
    [Fact]
    public void No_result_exceeds_its_estimated_maximum_size()
    {
        var limits = new StateLimits
        {
            MaxValueBytes = 2000,
            MaxResultBytes = 20_000,
            MaxTransactionOperations = 8,
        };
        using var state = new StateFixture(limits);
        var bound = new ResultSizeEstimate(limits);
        var random = new Random(1);
        for (int i = 0; i < 300; i++)
        {
            byte[] batch = Batch(random);
            long most = bound.Of(batch);
            int answered = state.Machine.Apply([state.NextEntry(batch)])[0].BatchResults[0].Length;
            Assert.True(answered <= most, $"Batch {i} was answered with {answered} bytes; the bound was {most}.");
        }
    }

    private static byte[] Batch(Random random)
    {
        var batch = new WriteBatchBuilder();
        for (int commands = random.Next(1, 30); commands > 0; commands--)
        {
            batch.Command();
            for (int conditions = random.Next(3); conditions > 0; conditions--)
            {
                batch.IfExists(Key(random));
            }

            for (int operations = random.Next(10); operations > 0; operations--)
            {
                _ = random.Next(3) switch
                {
                    0 => batch.Get(Key(random)),
                    1 => batch.Delete(Key(random)),
                    _ => batch.Put(Key(random), new byte[random.Next(2100)]),
                };
            }
        }

        return batch.Build();
    }

    // A long key in one of two slots makes some commands fail with long messages.
    private static byte[] Key(Random random) => StateFixture.B($"{{{random.Next(2)}}}{new string('k', 200)}{random.Next(10)}");
}
