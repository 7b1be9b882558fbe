using System.Text;
using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

public sealed class RewriteTests
{
    private const string Marker = "Qz7vKx2Jw9";

    [Fact]
    public void No_file_has_the_key_or_the_value_of_a_deleted_row_afterwards()
    {
        using var folder = new TestFolder();
        using RocksDbEngine engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        byte[] key = Encoding.ASCII.GetBytes($"z{Marker}");
        byte[] kept = Encoding.ASCII.GetBytes(Random.Shared.GetHexString(100_000));
        Write(batch =>
        {
            batch.Put("a"u8, kept);
            batch.Put(key, Encoding.ASCII.GetBytes(Random.Shared.GetHexString(5000) + Marker));
        });
        Assert.Equal(["", ".blob", ".sst"], FilesWithMarker().Select(Path.GetExtension).Distinct().Order());
        Write(batch => batch.Delete(key));

        engine.Rewrite(CancellationToken.None);

        Assert.Equal(kept, engine.Get("a"u8));
        engine.Dispose();
        Assert.Empty(FilesWithMarker());

        void Write(Action<StateBatch> fill)
        {
            using StateBatch batch = engine.CreateBatch();
            fill(batch);
            engine.Write(batch);
            engine.Flush();
        }

        string[] FilesWithMarker() =>
            [
                .. from file in new DirectoryInfo(folder.Path).GetFiles()
                where file.Length > 0 && File.ReadAllText(file.FullName, Encoding.Latin1).Contains(Marker, StringComparison.Ordinal)
                select file.Name,
            ];
    }
}
