using Lattice.Core.Disk;
using Lattice.Simulation.Disk;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>The power fails at each step of a restore on a mount point.</summary>
public sealed class VolumeSwapTests
{
    private const string Data = "/data";
    private const string Former = $"{VolumeSwap.FormerPrefix}1";

    private static readonly string[] FormerFiles = ["identity", "snapshots/latest.snap", "wal/1.wal"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_directory_has_the_former_files_or_the_new_ones_or_the_marker_and_a_repetition_loses_nothing(ulong seed)
    {
        int unfinished = 0;
        for (int steps = 0; ; steps++)
        {
            var power = new PowerSwitch();
            var disk = new SimulatedDisk(new SeededRandom((seed * 1000) + (ulong)steps), power, new Coverage());
            var swap = new VolumeSwap(disk, Data);
            Array.ForEach(FormerFiles, name => Write(disk, $"{Data}/{name}", "former"));
            Write(disk, $"{swap.Prepared}/snapshots/latest.snap", "new");

            power.FailAfter(steps);
            bool hasFailed = Record.Exception(() => swap.Run(Former)) is PowerFailedException;
            power.Disarm();
            disk.Crash();
            power.TurnOn();

            if (swap.IsUnfinished)
            {
                unfinished++;
                disk.Tree.Delete(swap.Prepared);
                Write(disk, $"{swap.Prepared}/snapshots/latest.snap", "new");
                Assert.Equal($"{Data}/{Former}", swap.Run($"{VolumeSwap.FormerPrefix}2"));
            }

            bool isSwapped = disk.ReadText($"{Data}/snapshots/latest.snap", 10) == "new";
            Assert.True(isSwapped || hasFailed);
            Assert.Equal(!isSwapped, disk.Exists($"{Data}/identity"));
            Assert.All(FormerFiles, name =>
                Assert.Equal("former", disk.ReadText(isSwapped ? $"{Data}/{Former}/{name}" : $"{Data}/{name}", 10))
            );
            if (!hasFailed)
            {
                break;
            }
        }

        Assert.InRange(unfinished, 5, int.MaxValue);
    }

    private static void Write(SimulatedDisk disk, string path, string text)
    {
        disk.CreateDirectory(Path.GetDirectoryName(path)!);
        disk.ReplaceText(path, text);
    }
}
