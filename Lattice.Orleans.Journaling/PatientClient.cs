using Lattice.Client;

namespace Lattice.Orleans.Journaling;

/// <summary>Runs a request on the provider's client, and repeats it while the cluster does not answer.</summary>
internal sealed class PatientClient(Func<ValueTask<ILatticeClient>> connect, TimeSpan timeout, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The request may be executed more than once.</summary>
    public async Task<T> RunAsync<T>(Func<ILatticeClient, Task<T>> request, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await request(await connect().ConfigureAwait(false)).ConfigureAwait(false);
            }
            catch (LatticeException e)
                when (e is LatticeTimeoutException or LatticeUnavailableException or LatticeOverloadedException
                    && time.GetElapsedTime(began) < timeout
                )
            {
                await Task.Delay(Pause, time, cancellation).ConfigureAwait(false);
            }
        }
    }
}
