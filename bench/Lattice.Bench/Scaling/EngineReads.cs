using System.Diagnostics;
using Lattice.Bench.Load;
using Lattice.Core.Storage;

namespace Lattice.Bench.Scaling;

/// <summary>Reads random records from the files of a stopped node with RocksDB alone, on all cores. That bounds a node's reads.</summary>
internal static class EngineReads
{
    private const byte RecordRow = 2;

    /// <exception cref="InvalidOperationException">A record is missing.</exception>
    public static double PerSecond(string folder, int records, RoundTime time)
    {
        using RocksDbEngine engine = RocksDbEngine.Open(folder, new RocksDbOptions { MaxOpenFiles = -1 });

        // A row's key has the group, its epoch and the kind of row (docs/internals/state-format.md).
        byte[] prefix = Enumerable
            .Range(1, byte.MaxValue)
            .Select(epoch => new byte[] { 0, 0, 0, 1, 0, 0, 0, (byte)epoch, RecordRow })
            .FirstOrDefault(start => engine.Get([.. start, .. Work.KeyOf(0)]) is not null)
            ?? throw new InvalidOperationException($"{folder} has no records of group 1.");
        ReadFor(time.WarmUp);
        return ReadFor(time.Measured) / time.Measured.TotalSeconds;

        long ReadFor(TimeSpan duration)
        {
            long began = Stopwatch.GetTimestamp();
            return ParallelEnumerable
                .Range(0, Environment.ProcessorCount)
                .Sum(_ =>
                {
                    long reads = 0;
                    for (; Stopwatch.GetElapsedTime(began) < duration; reads++)
                    {
                        if (engine.Get([.. prefix, .. Work.KeyOf(Random.Shared.Next(records))]) is null)
                        {
                            throw new InvalidOperationException($"{folder} lacks a record.");
                        }
                    }

                    return reads;
                });
        }
    }
}
