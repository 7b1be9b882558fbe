using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Keeps new locks from overtaking a page or a large command that waits for locked keys (<c>docs/internals/transactions.md</c>). Only a
/// leader's memory has the reservations: they decide who goes first, never what is read. Used by the replica's loop.
/// </summary>
internal sealed class KeyReservations(StateMachine state, TimeProvider time)
{
    // Fewer keys are soon free at one moment.
    private const int KeysOfLargeCommand = 16;

    // Outlasts the wait of a page in the replica, and the pause after which a client repeats a request.
    private static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(400);

    // A longer lock waits for its ticket or for another group. Reservations behind it would only stop more writers.
    private static readonly TimeSpan LongestUsualLock = TimeSpan.FromSeconds(2);

    private readonly Dictionary<LockedPage, long> _pages = [];
    private readonly Dictionary<byte[], Reservation> _keys = new(ByteKeyComparer.Instance);
    private readonly Dictionary<UInt128, long> _awaitedSince = [];
    private readonly ParsedCommand _command = new();

    /// <param name="Transaction">The one that waits; 0 if the command locks nothing here.</param>
    private sealed record Reservation(UInt128 Transaction)
    {
        public required long At { get; set; }
    }

    private LockedKeys Locked => state.SystemRecords.Locked;

    private bool HasReservations => _pages.Count + _keys.Count > 0;

    private bool IsLarge => _command.ConditionCount + _command.OperationCount >= KeysOfLargeCommand;

    private Dictionary<byte[], Reservation>.AlternateLookup<ReadOnlySpan<byte>> ReservedKeys =>
        _keys.GetAlternateLookup<ReadOnlySpan<byte>>();

    public void Reserve(LockedPage page)
    {
        if (AreUsual(Locked.HoldersIn(page)))
        {
            _pages[page] = time.GetTimestamp();
        }
    }

    public void Release(LockedPage page) => _pages.Remove(page);

    /// <summary>Notes the large commands of a batch, and takes out those that would lock a reserved key.</summary>
    /// <returns>Null if the batch stays as it is.</returns>
    public ThinnedBatch? Admit(ReadOnlyMemory<byte> batch)
    {
        ReadOnlySpan<byte> bytes = batch.Span;
        bool isIdle = Locked.Count == 0 && !HasReservations;
        if (isIdle || !WriteBatchReader.TryReadHeader(bytes, out WriteBatchReader reader) || reader.IsInternal)
        {
            return null;
        }

        Dictionary<int, string>? rejections = null;
        for (int i = 0; i < reader.Count && reader.TryRead(_command); i++)
        {
            if (FindReservedKey(bytes) is { } key)
            {
                rejections ??= [];
                rejections[i] = $"Earlier requests wait for the key {CommandRules.Show(bytes[key])}, so it cannot be locked yet.";
            }
            else if (IsLarge || _keys.Count > 0)
            {
                UpdateReservedKeys(batch);
            }
        }

        return rejections is null ? null : ThinnedBatch.Of(batch, rejections);
    }

    public void Tick()
    {
        RemoveWhere(_pages, (_, at) => time.GetElapsedTime(at) > Duration);
        RemoveWhere(_keys, (_, reserved) => time.GetElapsedTime(reserved.At) > Duration);
        RemoveWhere(_awaitedSince, (transaction, _) => !Locked.HasLocks(transaction));
    }

    private static void RemoveWhere<TKey, TValue>(Dictionary<TKey, TValue> items, Func<TKey, TValue, bool> isOver)
        where TKey : notnull
    {
        foreach ((TKey key, TValue value) in items)
        {
            if (isOver(key, value))
            {
                items.Remove(key);
            }
        }
    }

    private Range? FindReservedKey(ReadOnlySpan<byte> batch)
    {
        // A transaction that has locks here may be the one that the reservation waits for.
        bool locks = _command.Phase is TransactionPhase.Prepare or TransactionPhase.Inspect;
        if (!HasReservations || !locks || Locked.HasLocks(_command.Transaction))
        {
            return null;
        }

        foreach (Range range in _command.Keys())
        {
            if (IsInPage(batch[range]) || IsKeptForLargerCommand(batch[range]))
            {
                return range;
            }
        }

        return null;
    }

    /// <summary>Large commands do not hold each other back, because each would wait for the reservation of the other.</summary>
    private bool IsKeptForLargerCommand(ReadOnlySpan<byte> key) =>
        !IsLarge && ReservedKeys.TryGetValue(key, out Reservation? reserved) && reserved.Transaction != _command.Transaction;

    private bool IsInPage(ReadOnlySpan<byte> key)
    {
        foreach (LockedPage page in _pages.Keys)
        {
            if (page.Contains(key))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Reserves the keys of a large command that meets a lock, and releases them when it has got through.</summary>
    private void UpdateReservedKeys(ReadOnlyMemory<byte> batch)
    {
        UInt128 own = _command.Transaction;
        ReadOnlyMemory<byte>[] keys = [.. _command.Keys().Select(range => batch[range])];
        UInt128[] holders = [.. keys.Select(key => Locked.HolderOf(key.Span)).Where(holder => holder != 0 && holder != own)];
        bool mustWait = holders.Length > 0;
        if (!AreUsual(holders))
        {
            return;
        }

        if (mustWait && IsLarge && _keys.Count < StateLimits.MaxLockedKeys)
        {
            Reserve(keys);
        }
        else if (own != 0 || (IsLarge && !MayBeProbe()))
        {
            Renew(keys, releases: !mustWait);
        }
    }

    private void Reserve(ReadOnlyMemory<byte>[] keys)
    {
        var reservation = new Reservation(_command.Transaction) { At = time.GetTimestamp() };
        var reserved = ReservedKeys;
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            reserved[key.Span] = reservation;
        }
    }

    /// <summary>A transaction that locks in pieces still needs its other keys, so each piece renews its whole reservation.</summary>
    private void Renew(ReadOnlyMemory<byte>[] keys, bool releases)
    {
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            if (!ReservedKeys.TryGetValue(key.Span, out Reservation? reservation) || reservation.Transaction != _command.Transaction)
            {
                continue;
            }

            reservation.At = time.GetTimestamp();
            if (releases)
            {
                ReservedKeys.Remove(key.Span);
            }
        }
    }

    /// <summary>A coordinator reads the keys of its last group until they are free, and needs them for one more round trip.</summary>
    private bool MayBeProbe() =>
        _command.Phase == TransactionPhase.Execute && Array.TrueForAll(_command.Operations.ToArray(), o => o.Kind == OperationKind.Get);

    /// <summary>Whether requests have not yet waited long for any of these transactions.</summary>
    private bool AreUsual(IEnumerable<UInt128> holders)
    {
        long now = time.GetTimestamp();
        bool areUsual = true;
        foreach (UInt128 holder in holders)
        {
            _awaitedSince.TryAdd(holder, now);
            areUsual &= time.GetElapsedTime(_awaitedSince[holder], now) < LongestUsualLock;
        }

        return areUsual;
    }
}
