using System.Threading.RateLimiting;
using BCrypt.Net;

namespace Lattice.Etcd.Services;

/// <summary>Hashes passwords with bcrypt, as etcd does. Each takes about 0.1 s, so they may use only a part of the processors.</summary>
internal static class Passwords
{
    private const int Cost = 10;

    private static readonly ConcurrencyLimiter Limiter = new(
        new ConcurrencyLimiterOptions { PermitLimit = Math.Max(1, Environment.ProcessorCount / 4), QueueLimit = 256 }
    );

    public static Task<string> HashAsync(string password, CancellationToken cancellation) =>
        RunAsync(() => BCrypt.Net.BCrypt.HashPassword(password, Cost), cancellation);

    public static Task<bool> VerifyAsync(string password, string hash, CancellationToken cancellation) =>
        RunAsync(() => Matches(password, hash), cancellation);

    private static bool Matches(string password, string hash)
    {
        try
        {
            return BCrypt.Net.BCrypt.Verify(password, hash);
        }
        catch (Exception e) when (e is SaltParseException or ArgumentException)
        {
            // The user has no password, or an imported hash is invalid.
            return false;
        }
    }

    private static async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        using RateLimitLease turn = await Limiter.AcquireAsync(1, cancellation);

        // A thread of the pool would be missing for the node's other work.
        return turn.IsAcquired
            ? await Task.Factory.StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            : throw Errors.TooManyRequests;
    }
}
