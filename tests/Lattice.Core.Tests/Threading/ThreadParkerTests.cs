using Lattice.Core.Threading;

namespace Lattice.Core.Tests.Threading;

public sealed class ThreadParkerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_wakeup_before_the_sleep_is_not_lost()
    {
        var parker = new ThreadParker();
        parker.Wake();
        parker.Wake();

        parker.Sleep(System.Threading.Timeout.InfiniteTimeSpan);
    }

    [Fact]
    public void A_sleep_ends_at_its_timeout()
    {
        var parker = new ThreadParker();

        parker.Sleep(TimeSpan.Zero);
        parker.Sleep(TimeSpan.FromMicroseconds(1500));
    }

    [Fact]
    public void Two_threads_that_wake_each_other_lose_no_wakeup()
    {
        const int Turns = 100_000;
        ThreadParker[] parkers = [new(), new()];
        int turn = 0;
        var threads = new Thread[2];
        for (int i = 0; i < 2; i++)
        {
            int me = i;
            threads[i] = new Thread(() =>
            {
                for (int next = me; next < Turns; next += 2)
                {
                    while (Volatile.Read(ref turn) != next)
                    {
                        parkers[me].Sleep(System.Threading.Timeout.InfiniteTimeSpan);
                    }

                    Volatile.Write(ref turn, next + 1);
                    parkers[1 - me].Wake();
                }
            })
            {
                IsBackground = true,
            };
            threads[i].Start();
        }

        Assert.All(threads, t => Assert.True(t.Join(Timeout), $"No thread has gone on after turn {Volatile.Read(ref turn)}."));
    }
}
