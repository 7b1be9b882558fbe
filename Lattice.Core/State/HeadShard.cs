using System.Runtime.InteropServices;
using Lattice.Core.Divergences;

namespace Lattice.Core.State;

/// <summary>A part of the <see cref="HeadTable"/>, which is small enough to grow while a group waits. Thread-safe.</summary>
internal sealed class HeadShard(HeadTable table, int maxBuckets)
{
    // At this load, full buckets have forgotten about one head in a hundred.
    private const double LoadBeforeGrowth = 0.8;

    private readonly Lock _gate = new();

    // Pinned, so that no garbage collection has to copy them.
    private HeadBucket[] _buckets = GC.AllocateArray<HeadBucket>(1, pinned: true);

    public int Count { get; private set; }

    public int BucketCount => _buckets.Length;

    /// <exception cref="StateDivergenceException">The head is damaged.</exception>
    public bool TryGet(HeadKey key, out RecordHead head)
    {
        lock (_gate)
        {
            ref HeadBucket bucket = ref BucketOf(key);
            int place = bucket.Find(key);
            head = place < 0 ? default : bucket.Heads[place];
            return place >= 0;
        }
    }

    /// <summary>Stores the present head of a record. In a full bucket it replaces another one.</summary>
    public void Put(in RecordHead head)
    {
        lock (_gate)
        {
            ref HeadBucket bucket = ref BucketOf(head.Key);
            if (bucket.Find(head.Key) is >= 0 and int place)
            {
                bucket.Set(place, head);
            }
            else if (!TryAdd(ref bucket, head))
            {
                bucket.Set((int)(head.Key.Low >> 48) % HeadBucket.Places, head);
                bucket.ForgotAt = table.Generation;
            }

            GrowIfCrowded();
        }
    }

    /// <summary>
    /// Stores a head that was read in a generation, if there is room. A later write of the record has either left its own head, or made
    /// the bucket forget the key. In both cases this one is not taken.
    /// </summary>
    public void Offer(in RecordHead head, long generation)
    {
        lock (_gate)
        {
            ref HeadBucket bucket = ref BucketOf(head.Key);
            if (bucket.ForgotAt < generation && bucket.Find(head.Key) < 0 && TryAdd(ref bucket, head))
            {
                GrowIfCrowded();
            }
        }
    }

    public void Remove(HeadKey key)
    {
        lock (_gate)
        {
            ref HeadBucket bucket = ref BucketOf(key);
            bucket.ForgotAt = table.Generation;
            if (bucket.Find(key) is >= 0 and int place)
            {
                bucket.Clear(place);
                Count--;
            }
        }
    }

    /// <summary>Checks all heads, and drops those of closed scopes.</summary>
    /// <exception cref="StateDivergenceException">A head is damaged.</exception>
    public void Sweep()
    {
        // The caller has a low priority, so groups could wait long for a lock that it holds. It takes one only to confirm what it has seen.
        HeadBucket[] seen = Volatile.Read(ref _buckets);
        for (int i = 0; i < seen.Length; i++)
        {
            if (NeedsSweep(ref seen[i]))
            {
                lock (_gate)
                {
                    if (seen != _buckets)
                    {
                        // The growth has done the same.
                        return;
                    }

                    Sweep(ref seen[i], DivergencePhase.Scrub);
                }
            }
        }
    }

    /// <summary>Flips a bit of a head or its tag, for fault injection. Returns false if there is no head.</summary>
    public bool FlipBit(Random random)
    {
        lock (_gate)
        {
            ref HeadBucket bucket = ref _buckets[random.Next(_buckets.Length)];
            int place = ((ReadOnlySpan<byte>)bucket.Tags).IndexOfAnyExcept((byte)0);
            if (place >= 0)
            {
                Span<byte> head = MemoryMarshal.AsBytes(new Span<RecordHead>(ref bucket.Heads[place]));
                int at = random.Next(head.Length + 1);
                (at < head.Length ? ref head[at] : ref bucket.Tags[place]) ^= (byte)(1 << random.Next(8));
            }

            return place >= 0;
        }
    }

    private static int IndexOf(HeadKey key, int buckets) => (int)((key.High * (ulong)buckets) >> 32);

    private ref HeadBucket BucketOf(HeadKey key) => ref _buckets[IndexOf(key, _buckets.Length)];

    private bool TryAdd(ref HeadBucket bucket, in RecordHead head)
    {
        int place = bucket.FreePlace;
        if (place >= 0)
        {
            bucket.Set(place, head);
            Count++;
        }

        return place >= 0;
    }

    private bool NeedsSweep(ref HeadBucket bucket)
    {
        for (int place = 0; place < HeadBucket.Places; place++)
        {
            if (!bucket.IsSound(place) || IsClosed(ref bucket, place))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsClosed(ref HeadBucket bucket, int place) => bucket.Tags[place] != 0 && !table.IsOpen(bucket.Heads[place].Key.Scope);

    private void Sweep(ref HeadBucket bucket, DivergencePhase phase)
    {
        for (int place = 0; place < HeadBucket.Places; place++)
        {
            bucket.ThrowIfDamaged(place, phase);
            if (IsClosed(ref bucket, place))
            {
                bucket.Clear(place);
                Count--;
            }
        }
    }

    private void GrowIfCrowded()
    {
        HeadBucket[] former = _buckets;
        if (former.Length == maxBuckets || Count <= LoadBeforeGrowth * HeadBucket.Places * former.Length)
        {
            return;
        }

        foreach (ref HeadBucket bucket in former.AsSpan())
        {
            Sweep(ref bucket, DivergencePhase.Read);
        }

        Count = 0;
        _buckets = GC.AllocateArray<HeadBucket>(Math.Min(maxBuckets, former.Length + ((former.Length + 1) / 2)), pinned: true);
        for (int i = 0; i < former.Length; i++)
        {
            Spread(ref former[i], first: (int)((long)i * _buckets.Length / former.Length));
        }
    }

    /// <summary>Moves the heads of a former bucket. Its keys belong to the first new bucket, or to one of the two after it.</summary>
    private void Spread(ref HeadBucket former, int first)
    {
        foreach (ref HeadBucket heir in _buckets.AsSpan(first, Math.Min(3, _buckets.Length - first)))
        {
            heir.ForgotAt = Math.Max(heir.ForgotAt, former.ForgotAt);
        }

        for (int place = 0; place < HeadBucket.Places; place++)
        {
            ref readonly RecordHead head = ref former.Heads[place];
            if (former.Tags[place] != 0 && !TryAdd(ref BucketOf(head.Key), head))
            {
                BucketOf(head.Key).ForgotAt = table.Generation;
            }
        }
    }
}
