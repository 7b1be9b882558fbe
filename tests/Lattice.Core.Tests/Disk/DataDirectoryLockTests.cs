using System.Globalization;
using Lattice.Core.Disk;

namespace Lattice.Core.Tests.Disk;

public sealed class DataDirectoryLockTests : IDisposable
{
    private readonly TestFolder _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_second_lock_fails_and_names_the_process_that_holds_the_first()
    {
        using (DataDirectoryLock.Acquire(_directory.Path))
        {
            DataDirectoryInUseException e = Assert.Throws<DataDirectoryInUseException>(() => DataDirectoryLock.Acquire(_directory.Path));
            Assert.Equal(_directory.Path, e.Directory);
            Assert.Equal(Environment.ProcessId, e.ProcessId);
            Assert.Contains("process " + Environment.ProcessId.ToString(CultureInfo.InvariantCulture), e.Message, StringComparison.Ordinal);

            // The failed attempt must not release the lock.
            Assert.Throws<DataDirectoryInUseException>(() => DataDirectoryLock.Acquire(_directory.Path));
        }

        using (DataDirectoryLock.Acquire(_directory.Path))
        {
            Assert.True(File.Exists(_directory.File(DataDirectoryLock.FileName)));
        }
    }

    [Fact]
    public void A_stale_lock_file_of_a_dead_process_is_ignored()
    {
        File.WriteAllText(_directory.File(DataDirectoryLock.FileName), "999999999\n");
        DataDirectoryLock.Acquire(_directory.Path).Dispose();
    }

    [Fact]
    public void A_missing_directory_is_not_reported_as_in_use() =>
        Assert.Throws<DirectoryNotFoundException>(() => DataDirectoryLock.Acquire(_directory.File("missing")));

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_read_only_directory_is_not_reported_as_in_use() =>
        Assert.IsNotType<DataDirectoryInUseException>(Assert.ThrowsAny<IOException>(() => DataDirectoryLock.Acquire("/proc/self")));
}
