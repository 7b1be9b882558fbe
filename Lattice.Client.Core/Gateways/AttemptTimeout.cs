namespace Lattice.Client.Core.Gateways;

/// <summary>
/// The timeout of a request's attempts. A hung node is abandoned after <see cref="LatticeClientOptions.AttemptTimeout"/>. Slow
/// requests must succeed nevertheless: the timeout grows with the size of the request, doubles with each unanswered attempt, and
/// restarts while bytes move on the connection. The request's deadline bounds all attempts.
/// </summary>
/// <param name="first">Timeout of the first attempt.</param>
/// <param name="bytes">Size of the request.</param>
/// <param name="runtime">Source of time; null: the system.</param>
internal sealed class AttemptTimeout(TimeSpan first, int bytes = 0, ClientRuntime? runtime = null)
{
    // Bytes in buffers of this machine and the network are in transit without visible activity.
    private const double SlowestBytesPerSecond = 512 << 10;

    // Longer than any request. Timers accept at most 49 days.
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    private readonly ClientRuntime _runtime = runtime ?? ClientRuntime.Default;

    /// <summary>Timeout of the current or next attempt.</summary>
    public TimeSpan Current { get; private set; } = Bounded(first + TimeSpan.FromSeconds(bytes / SlowestBytesPerSecond));

    /// <summary>Waits for the answer to an attempt.</summary>
    /// <exception cref="TimeoutException">There was no answer, and no activity on the connection during the timeout.</exception>
    public async Task<T> WaitAsync<T>(Task<T> call, IGateway gateway, CancellationToken cancellation)
    {
        TimeSpan left = Current;
        while (true)
        {
            try
            {
                return await call.WaitAsync(left, _runtime.Time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsCompleted)
            {
                left = Current - TimeSpan.FromMilliseconds(_runtime.NowMs - gateway.LastActivity);

                // Timers count whole milliseconds, so a shorter wait would end at once, again and again.
                if (left.TotalMilliseconds < 1)
                {
                    Extend();
                    throw;
                }
            }
        }
    }

    /// <summary>Gives the next attempt twice the time.</summary>
    public void Extend() => Current = Bounded(2 * Current);

    private static TimeSpan Bounded(TimeSpan time) => time < Longest ? time : Longest;
}
