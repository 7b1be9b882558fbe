using Lattice.Core.Consensus;
using Lattice.Core.Log;
using Lattice.Core.Tests.Disk;

namespace Lattice.Core.Tests.Log;

public sealed class LogRecoveryTests
{
    private const int LogBytes = 8 << 20;

    [Theory]
    [InlineData(256)]
    [InlineData(65536)]
    public void Recovery_reads_the_log_once(int entryBytes)
    {
        var disk = new FaultyDisk();
        var options = new LogOptions { SegmentBytes = 1 << 20, SyncOnWrite = false };
        byte[] payload = new byte[entryBytes];
        new Random(1).NextBytes(payload);
        ulong last = 0;
        using (WriteAheadLog log = WriteAheadLog.Open(disk, "/wal", options))
        {
            while (last * 4 * (ulong)entryBytes < LogBytes)
            {
                last++;
                for (uint group = 1; group <= 4; group++)
                {
                    log.Group(group).Append([new Entry(last, 1, EntryKind.Command, payload)], null);
                }

                log.Flush();
            }

            log.Seal();
        }

        long size = disk.List("/wal").Sum(name => (long)disk.Bytes($"/wal/{name}").Length);
        long before = disk.BytesRead;
        using WriteAheadLog recovered = WriteAheadLog.Open(disk, "/wal", options);

        Assert.InRange(disk.BytesRead - before, LogBytes, size + options.SegmentBytes);
        Assert.True(recovered.Recovery.Segments > 5);
        for (uint group = 1; group <= 4; group++)
        {
            Assert.Equal(last, recovered.Group(group).LastIndex);
            Assert.True(recovered.Group(group).Entries(last / 2, (last / 2) + 1, 1)[0].Data.Span.SequenceEqual(payload));
        }
    }
}
