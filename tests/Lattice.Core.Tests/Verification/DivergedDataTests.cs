using Lattice.Core.Disk;
using Lattice.Core.Reports;

namespace Lattice.Core.Tests.Verification;

/// <summary>The data of a diverged node is kept for analysis up to a maximum size; the report is always kept.</summary>
public sealed class DivergedDataTests : IDisposable
{
    private const int Size = 1000;

    private static readonly DateTimeOffset Now = new(2031, 3, 4, 5, 6, 7, TimeSpan.Zero);

    private readonly TestFolder _data = new();

    private DivergedData Diverged => new(new PhysicalDisk(), _data.Path);

    public void Dispose() => _data.Dispose();

    [Fact]
    public void All_data_is_kept_until_the_node_is_rebuilt()
    {
        Fill();
        string folder = Diverged.MoveAside(Now);
        Assert.Equal(6, Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Length - 1);
    }

    [Fact]
    public void Only_data_of_a_mebibyte_or_more_is_named_as_a_way_to_make_room()
    {
        Fill();
        string folder = Diverged.MoveAside(Now);
        Assert.Null(Diverged.FindLargeFolder());

        File.WriteAllBytes(Path.Combine(folder, "state", "3.sst"), new byte[1 << 20]);

        Assert.Equal(folder, Diverged.FindLargeFolder());
    }

    [Fact]
    public void Files_are_kept_up_to_the_maximum_size()
    {
        Fill();
        RetainedData retained = Keep(6 * Size);
        Assert.Empty(retained.Dropped);
        Assert.Equal(6 * Size, retained.Bytes - ReportBytes(retained));
        Assert.Equal(["state/1.sst", "state/2.sst"], Files(retained, "state"));
        Assert.False(File.Exists(Path.Combine(_data.Path, DivergenceReportFile.FileName)));
    }

    [Theory]
    [InlineData(5, new[] { "snapshots/snapshot-1.snap" })]
    [InlineData(3, new[] { "snapshots/snapshot-1.snap", "snapshots/snapshot-2.snap", "wal/1.wal" })]
    [InlineData(2, new[] { "snapshots/snapshot-1.snap", "snapshots/snapshot-2.snap", "wal/1.wal", "wal/2.wal" })]
    [InlineData(1, new[] { "snapshots/snapshot-1.snap", "snapshots/snapshot-2.snap", "wal/1.wal", "wal/2.wal", "state" })]
    [InlineData(0, new[] { "snapshots/snapshot-1.snap", "snapshots/snapshot-2.snap", "wal/1.wal", "wal/2.wal", "state" })]
    public void The_least_useful_files_are_dropped_first_and_the_report_stays(int most, string[] dropped)
    {
        Fill();
        RetainedData retained = Keep(most * Size);
        Assert.Equal(dropped, retained.Dropped.Select(path => path.Replace('\\', '/')));
        Assert.InRange(retained.Bytes - ReportBytes(retained), 0, most * Size);
        Assert.Equal("the report", File.ReadAllText(Path.Combine(retained.Folder, DivergenceReportFile.FileName)));
    }

    [Fact]
    public void A_later_incident_replaces_the_earlier_one()
    {
        Fill();
        Diverged.MoveAside(Now);
        Fill();
        string kept = Diverged.MoveAside(Now.AddHours(1));
        Assert.Equal([kept], Directory.GetDirectories(Path.Combine(_data.Path, DivergedData.FolderName)));
    }

    [Fact]
    public void An_interrupted_move_is_completed()
    {
        Fill();
        string begun = Path.Combine(_data.Path, DivergedData.FolderName, "20310304T050600");
        Directory.CreateDirectory(begun);
        Directory.Move(Path.Combine(_data.Path, "wal"), Path.Combine(begun, "wal"));
        RetainedData retained = Keep(6 * Size);
        Assert.Equal(begun, retained.Folder);
        Assert.Equal(6 * Size, retained.Bytes - ReportBytes(retained));
    }

    private RetainedData Keep(long mostBytes)
    {
        Diverged.MoveAside(Now);
        return Diverged.Trim(mostBytes)!;
    }

    private void Fill()
    {
        foreach (
            string file in (string[])
                ["state/1.sst", "state/2.sst", "snapshots/snapshot-1.snap", "snapshots/snapshot-2.snap", "wal/1.wal", "wal/2.wal"]
        )
        {
            string path = Path.Combine(_data.Path, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, new byte[Size]);
        }

        File.WriteAllText(Path.Combine(_data.Path, DivergenceReportFile.FileName), "the report");
    }

    private static long ReportBytes(RetainedData retained) =>
        new FileInfo(Path.Combine(retained.Folder, DivergenceReportFile.FileName)).Length;

    private static IEnumerable<string> Files(RetainedData retained, string folder) =>
        Directory
            .GetFiles(Path.Combine(retained.Folder, folder))
            .Select(f => Path.GetRelativePath(retained.Folder, f).Replace('\\', '/'))
            .Order(StringComparer.Ordinal);
}
