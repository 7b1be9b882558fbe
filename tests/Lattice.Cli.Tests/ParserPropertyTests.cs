using System.Buffers.Binary;
using Lattice.Fuzzing;
using Lattice.Fuzzing.Targets;

namespace Lattice.Cli.Tests;

/// <summary>Lattice's own parsers accept an input or reject it with their documented error. The targets say what else holds.</summary>
public sealed class ParserPropertyTests
{
    private const int Seeds = 2000;
    private const int MostChanges = 3;

    private static readonly string Findings = Path.Combine(Repository.Root, "tests", "Lattice.Fuzzing", "Findings");
    private static readonly uint[] Extremes = [0, 1, byte.MaxValue, ushort.MaxValue, int.MaxValue, 1U << 31, uint.MaxValue];

    public static TheoryData<string> Targets => [.. FuzzTargets.All.Keys];

    public static TheoryData<string> FindingFiles =>
        [.. Directory.GetFiles(Findings, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(Findings, file))];

    [Theory]
    [MemberData(nameof(Targets))]
    public void A_changed_input_is_accepted_or_rejected_and_does_no_harm(string name)
    {
        IFuzzTarget target = FuzzTargets.All[name];
        byte[][] examples = [.. target.Examples()];
        Assert.All(examples, example => Assert.True(target.Check(example)));

        int rejected = 0;
        for (int seed = 1; seed <= Seeds; seed++)
        {
            byte[] input = Mutate(examples[seed % examples.Length], new Random(seed));
            Exception? failure = Record.Exception(() => rejected += target.Check(input) ? 0 : 1);
            Assert.True(failure is null, $"Seed {seed}: {failure}");
        }

        // Otherwise the changes would miss the parser, or none would get past its first check.
        Assert.InRange(rejected, 1, Seeds - 1);
    }

    [Theory]
    [MemberData(nameof(FindingFiles))]
    public void An_input_that_once_made_a_parser_fail_is_rejected(string file)
    {
        IFuzzTarget target = FuzzTargets.All[Path.GetDirectoryName(file)!];

        Assert.False(target.Check(File.ReadAllBytes(Path.Combine(Findings, file))));
    }

    private static byte[] Mutate(byte[] example, Random random)
    {
        byte[] input = [.. example];
        for (int left = random.Next(1, MostChanges + 1); left > 0 && input.Length > 0; left--)
        {
            input = ChangeOnce(input, random);
        }

        return input;
    }

    private static byte[] ChangeOnce(byte[] input, Random random)
    {
        int at = ChoosePosition(input, random);
        int end = Math.Min(input.Length, at + random.Next(1, 17));
        switch (random.Next(8))
        {
            case 0:
                return input[..at];
            case 1:
                return [.. input[..at], .. input[end..]];
            case 2:
                return [.. input[..end], .. input[at..]];
            case 3:
                BinaryPrimitives.TryWriteUInt32LittleEndian(input.AsSpan(at), Extremes[random.Next(Extremes.Length)]);
                return input;
            case 4:
                input[at] = input[ChoosePosition(input, random)];
                return input;
            default:
                input[at] ^= (byte)(1 << random.Next(8));
                return input;
        }
    }

    /// <summary>Pages of bbolt and blocks of tar consist mostly of padding. So this prefers a position near a byte that is not 0.</summary>
    private static int ChoosePosition(byte[] input, Random random)
    {
        int at = random.Next(input.Length);
        for (int tries = 0; tries < 1000 && input[at] == 0; tries++)
        {
            at = random.Next(input.Length);
        }

        return Math.Min(at + random.Next(4), input.Length - 1);
    }
}
