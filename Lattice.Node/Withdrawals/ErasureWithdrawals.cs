using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Withdrawals;

/// <summary>Answers <see cref="AdminCalls.Erase"/> and <see cref="AdminCalls.AllowErased"/>.</summary>
internal sealed class ErasureWithdrawals(ReplicaHost host, NodeWithdrawals own, WithdrawalExchange exchange)
{
    private const int MaxServiceLength = 256;

    public async Task<EraseReply> AddAsync(EraseArguments erasure)
    {
        if (FindRefusal(erasure) is { } refusal)
        {
            return new EraseReply(AtMs: 0, refusal);
        }

        ulong atMs = erasure
            .Hashes.Select(hash => own.Current.Find(Withdrawal.Erased + erasure.Service, hash)?.Revision + 1 ?? 0)
            .Append(host.CalendarMs)
            .Max();
        var at = DateTimeOffset.FromUnixTimeMilliseconds((long)atMs);
        own.Learn(
            WithdrawalList.None.With(
                erasure.Hashes.Select(hash => new Withdrawal(Withdrawal.Erased, hash, at) { Service = erasure.Service, Revision = atMs })
            )
        );
        await exchange.SaveEverywhereAsync();
        return new EraseReply(atMs, Refusal: null, LacksArchive: !await exchange.TryArchiveAsync());
    }

    /// <summary>Returns whether the cluster has waited for a list of erasures.</summary>
    public async Task<bool> AllowErasedAsync()
    {
        if (!own.IsDoubted)
        {
            return false;
        }

        own.EndDoubt();
        await exchange.SaveEverywhereAsync();
        return true;
    }

    private string? FindRefusal(EraseArguments erasure)
    {
        if (
            erasure is not { Service.Length: > 0 and <= MaxServiceLength, Hashes.Length: > 0 and <= 2 * ErasurePlan.MaxIds }
            || !Array.TrueForAll(erasure.Hashes, hash => hash?.Length == RecordKey.HashLength && hash.All(char.IsAsciiHexDigitLower))
        )
        {
            return "The service id or the hashes of the erasure are invalid.";
        }

        return host.Level < FeatureLevels.Withdrawals
            ? "A node may still run version 0.6.0, and a restore there would bring the grain back. Finalize the upgrade first."
            : null;
    }
}
