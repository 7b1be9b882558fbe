using Lattice.Protocol.Calls;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// Makes idempotent calls that any node can answer. If a node is silent for the attempt timeout, another node is asked in
/// parallel, and the first answer counts. The first node may hang, or wait for a node that hangs.
/// </summary>
internal sealed class GatewayCalls(IGatewayPool pool, LatticeClientOptions options)
{
    // Pause before the next call if none is in flight.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Connects to the cluster, unless this has been done.</summary>
    /// <exception cref="LatticeException">No gateway answered in time, or the cluster rejects this client.</exception>
    public async Task ConnectAsync(CancellationToken cancellation)
    {
        using CancellationTokenSource deadline = options.Runtime.Deadline(options.RequestTimeout, cancellation);
        await ConnectAsync(deadline.Token, cancellation).ConfigureAwait(false);
    }

    /// <summary>Makes a call through any node.</summary>
    /// <exception cref="LatticeException">No node answered in time, or the cluster rejects this client.</exception>
    public Task<TResult> CallAsync<TArguments, TResult>(
        AdminCall<TArguments, TResult> call,
        TArguments arguments,
        CancellationToken cancellation
    ) => AskAsync(gateway => gateway.CallAsync(call, arguments), cancellation);

    /// <summary>Makes a call about one node, and asks that node first. Another one has to relay the call, and may not know it.</summary>
    /// <exception cref="LatticeException">No node answered in time, or the cluster rejects this client.</exception>
    public Task<TResult> CallNodeAsync<TArguments, TResult>(
        int node,
        AdminCall<TArguments, TResult> call,
        TArguments arguments,
        CancellationToken cancellation
    ) => AskAsync(node, gateway => gateway.CallAsync(call, arguments), cancellation);

    /// <summary>Makes a call that is not idempotent, so it is sent only once.</summary>
    /// <exception cref="LatticeTimeoutException">The node did not answer, and may have executed the call.</exception>
    /// <exception cref="LatticeException">No node can be reached, or the cluster rejects this client.</exception>
    public async Task<TResult> CallOnceAsync<TArguments, TResult>(
        AdminCall<TArguments, TResult> call,
        TArguments arguments,
        CancellationToken cancellation
    )
    {
        Task<TResult>? sent = null;
        try
        {
            await AskAsync(
                    async gateway =>
                    {
                        sent ??= gateway.CallAsync(call, arguments);
                        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                        return true;
                    },
                    cancellation
                )
                .ConfigureAwait(false);
            return await sent!.ConfigureAwait(false);
        }
        catch (Exception e) when (sent is not null && e is not OperationCanceledException && !IsFinal(e))
        {
            throw new LatticeTimeoutException($"The node did not answer ({e.Message.TrimEnd('.')}). It may have executed the call.", e);
        }
    }

    /// <summary>
    /// Makes a change that a node may refuse when it finds the change done. Such an attempt often answers sooner than the one that
    /// did the work. So a refusal counts only when all attempts have ended without success, or the request's time is over.
    /// </summary>
    /// <exception cref="LatticeException">No node answered in time, or the cluster rejects this client.</exception>
    public async Task<T> ChangeAsync<T>(Func<IGateway, Task<T>> ask, Func<T, bool> isSuccess, CancellationToken cancellation)
    {
        using CancellationTokenSource deadline = options.Runtime.Deadline(options.RequestTimeout, cancellation);
        var attempts = new List<Task<T>>();
        T first = await AskAsync(AttemptAsync, cancellation).ConfigureAwait(false);
        if (isSuccess(first))
        {
            return first;
        }

        Task all = Task.WhenAll(attempts);
        TaskWaits.Observe(all);
        await all.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        T[] answers = await Task.WhenAll(attempts.Where(attempt => attempt.IsCompletedSuccessfully)).ConfigureAwait(false);
        return answers.FirstOrDefault(isSuccess, first);

        Task<T> AttemptAsync(IGateway gateway)
        {
            attempts.Add(ask(gateway));
            return attempts[^1];
        }
    }

    /// <summary>Retries until a node answers.</summary>
    /// <exception cref="LatticeException">No node answered in time, or the cluster rejects this client.</exception>
    public Task<T> AskAsync<T>(Func<IGateway, Task<T>> ask, CancellationToken cancellation) => AskAsync(preferred: 0, ask, cancellation);

    private async Task<T> AskAsync<T>(int preferred, Func<IGateway, Task<T>> ask, CancellationToken cancellation)
    {
        using CancellationTokenSource deadline = options.Runtime.Deadline(options.RequestTimeout, cancellation);
        await ConnectAsync(deadline.Token, cancellation).ConfigureAwait(false);
        var time = new AttemptTimeout(options.AttemptTimeout, runtime: options.Runtime);
        var asked = new List<Task<T>>();
        IGateway? gateway = null;
        Exception? last = null;
        while (!deadline.IsCancellationRequested)
        {
            if (pool.Choose(preferred, not: gateway) is { } next)
            {
                gateway = next;
                asked.Add(AskOneAsync(ask, gateway));
                TaskWaits.Observe(asked[^1]);
            }
            else if (pool.Refusal is { } refusal)
            {
                throw new LatticeAccessException(refusal.Refusal, refusal.Message, refusal);
            }

            try
            {
                while (asked.Count > 0)
                {
                    Task<T> first = await time.WaitAsync(Task.WhenAny(asked), gateway!, deadline.Token).ConfigureAwait(false);
                    asked.Remove(first);
                    if (first.IsCompletedSuccessfully || IsFinal(first.Exception?.InnerException))
                    {
                        return await first.ConfigureAwait(false);
                    }

                    last = first.Exception?.InnerException;
                }

                await Task.Delay(Pause, options.Runtime.Time, options.Runtime.ForDelay(deadline.Token)).ConfigureAwait(false);
            }
            catch (TimeoutException e)
            {
                last = e;
                gateway!.Failed();
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        cancellation.ThrowIfCancellationRequested();
        throw new LatticeUnavailableException(
            $"No node of the cluster '{options.ClusterName}' answered within {options.RequestTimeout.TotalSeconds:0.#} s. "
                + (pool.StandbyNotice is { } standby ? $"{standby} " : "")
                + $"Check that the nodes run: {string.Join(", ", options.Gateways)}.",
            last
        );
    }

    private async ValueTask ConnectAsync(CancellationToken deadline, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(pool.IsDisposed, typeof(LatticeClient));
        if (pool.IsStarted)
        {
            return;
        }

        try
        {
            await pool.ConnectAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            ObjectDisposedException.ThrowIf(pool.IsDisposed, typeof(LatticeClient));
            cancellation.ThrowIfCancellationRequested();
            throw new LatticeUnavailableException(
                $"No gateway of the cluster '{options.ClusterName}' answered within {options.RequestTimeout.TotalSeconds:0.#} s: "
                    + $"{string.Join(", ", options.Gateways)}. "
                    + (pool.StandbyNotice is { } standby ? $"{standby} " : "")
                    + "Check that the nodes run, that these are the addresses of their gateways, and that the cluster has this name."
                    + (options.Tls is null ? " If the cluster uses TLS, this client needs it too." : ""),
                e
            );
        }
    }

    /// <summary>Whether other nodes would reject the call, too.</summary>
    private static bool IsFinal(Exception? failure) =>
        failure is LatticeAccessException or LatticeQuotaException or LatticeRequestException;

    private static async Task<T> AskOneAsync<T>(Func<IGateway, Task<T>> ask, IGateway gateway)
    {
        try
        {
            T answer = await ask(gateway).ConfigureAwait(false);
            gateway.Answered();
            return answer;
        }
        catch (Exception e) when (!IsFinal(e))
        {
            gateway.Failed();
            throw;
        }
    }
}
