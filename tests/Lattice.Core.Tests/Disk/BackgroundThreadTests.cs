using Lattice.Core.Disk;
using Lattice.Core.Threading;

namespace Lattice.Core.Tests.Disk;

public sealed class BackgroundThreadTests
{
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void Only_background_work_runs_at_low_priority()
    {
        int before = Posix.Niceness();

        int during = BackgroundThread.Run(Posix.Niceness);

        int after = 0;
        var thread = new Thread(() => after = Posix.Niceness());
        thread.Start();
        thread.Join();
        Assert.Equal((15, before, before), (during, Posix.Niceness(), after));
    }

    [Fact]
    public void Exceptions_of_background_work_reach_the_caller() =>
        Assert.Throws<InvalidDataException>(() => BackgroundThread.Run(() => throw new InvalidDataException()));
}
