using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Storage;

namespace Lattice.Etcd.Keys;

/// <summary>A node's copy of the key space: the result of the journal up to <see cref="Position"/>.</summary>
/// <param name="journal">The records of the key space.</param>
/// <param name="withdraw">Receives the <see cref="Logins"/> that a committed change has ended.</param>
internal sealed class KeySpace(Journal journal, Action<IEnumerable<string>> withdraw) : IDisposable
{
    private volatile Extent? _position;
    private volatile Users? _users;

    /// <summary>Guards the store and the watchers.</summary>
    public Lock Lock { get; } = new();

    /// <summary>Held from a tentative mutation until its commit or rollback, and while the journal is read.</summary>
    public SemaphoreSlim Writer { get; } = new(1);

    public Store Store { get; private set; } = new();

    public WatchIndex Watchers { get; } = new();

    public Signal Advanced { get; } = new();

    /// <summary>End of the applied log; null if the key space is not loaded.</summary>
    public Extent? Position => _position;

    /// <summary>Null until the key space is loaded for the first time.</summary>
    public Users? Users => _users;

    /// <summary>Why the last attempt to load the journal found it damaged; null if it did not.</summary>
    public string? Damage { get; private set; }

    public StoreState State => Read(static store => store.Committed);

    public T Read<T>(Func<Store, T> read)
    {
        lock (Lock)
        {
            return read(Store);
        }
    }

    /// <summary>Shows the tentative mutations to readers and watchers.</summary>
    public void Commit(Extent position)
    {
        Users? former = _users;
        lock (Lock)
        {
            // First, so that a compaction in the same entry takes no change from watchers that are up to date.
            Watchers.Publish(Store);
            Store.Commit();
            (_users, _position) = (Store.Committed.Users, position);
        }

        Announce(former);
    }

    public void Rollback()
    {
        lock (Lock)
        {
            Store.Rollback();
        }
    }

    /// <summary>Applies all entries that were committed before the call.</summary>
    public async Task SynchronizeAsync(CancellationToken cancellation)
    {
        try
        {
            await FollowHeadAsync(cancellation);
            Damage = null;
        }
        catch (InvalidDataException e)
        {
            Damage = e.Message;
            throw;
        }
    }

    /// <summary>Applies the entries that this node's replica has, if it has one. Needs no majority.</summary>
    public async Task CatchUpLocallyAsync(CancellationToken cancellation)
    {
        await Writer.WaitAsync(cancellation);
        try
        {
            Journal local = journal.Local;
            if (await local.TryReadHeadAsync() is { } head && !(head.Log.End <= _position?.End))
            {
                await (_position is { } position ? FollowAsync(local, position, head) : LoadAsync(local, head));
            }
        }
        finally
        {
            Writer.Release();
        }
    }

    private async Task FollowHeadAsync(CancellationToken cancellation)
    {
        Extent? before = _position;
        Head head = await journal.ReadHeadAsync();
        if (Covers(head))
        {
            return;
        }

        await Writer.WaitAsync(cancellation);
        try
        {
            if (!Covers(head))
            {
                await CatchUpAsync(ReferenceEquals(before, _position) ? head : await journal.ReadHeadAsync());
            }
        }
        finally
        {
            Writer.Release();
        }

        // A head from before the earlier position means that the cluster has returned to an older state.
        bool Covers(Head read) =>
            _position is { } now
            && (now.End == read.Log.End ? now.Hash == read.Log.Hash : now.End > read.Log.End && read.Log.End >= before?.End);
    }

    /// <summary>Applies the journal up to a head, or a later one, which it returns. The caller holds <see cref="Writer"/>.</summary>
    /// <exception cref="InvalidDataException">The journal is damaged.</exception>
    public async Task<Head> CatchUpAsync(Head head)
    {
        while (true)
        {
            Extent? position = _position;
            try
            {
                await (position is null ? LoadAsync(journal, head) : FollowAsync(journal, position, head));
                return head;
            }
            catch (InvalidDataException)
            {
                // A checkpoint has replaced the records, or a recovery has abandoned the history that this node knows.
                lock (Lock)
                {
                    (_position, Store) = (null, new Store());
                    Watchers.Reset();
                }

                Head latest = await journal.ReadHeadAsync();
                if (position is null && latest.Checkpoint.Equals(head.Checkpoint))
                {
                    throw;
                }

                head = latest;
            }
        }
    }

    /// <exception cref="DamagedMemoryException">A version has changed in memory.</exception>
    public async Task<StoreImage> CaptureAsync(CancellationToken cancellation)
    {
        StoreImage image;
        await Writer.WaitAsync(cancellation);
        try
        {
            image = _position is null ? throw Errors.Timeout : Store.Capture();
        }
        finally
        {
            Writer.Release();
        }

        return image.Checked();
    }

    public void Dispose() => Writer.Dispose();

    private static void Replay(Store store, Entry entry)
    {
        try
        {
            foreach (Mutation mutation in entry.Mutations)
            {
                store.Apply(mutation);
            }

            if (
                store.Latest.Revision != entry.Revision
                || store.Index.Keys != entry.Keys
                || (entry.HasDigest && store.Index.Digest != entry.Digest)
            )
            {
                throw new InvalidDataException($"The entry of revision {entry.Revision} had another effect on the node that wrote it.");
            }
        }
        catch
        {
            store.Rollback();
            throw;
        }
    }

    private async Task FollowAsync(Journal source, Extent position, Head head)
    {
        await foreach ((byte[] message, Extent after) in RecordChain.Log.ReadAsync(source, position, head.Log))
        {
            Entry entry = Entry.Parser.ParseFrom(message);
            lock (Lock)
            {
                Replay(Store, entry);
            }

            Commit(after);
        }
    }

    private async Task LoadAsync(Journal source, Head head)
    {
        var store = new Store();
        Extent image = head.Checkpoint.Image;
        var part = new ImagePart();
        await foreach ((byte[] message, _) in RecordChain.Images.ReadAsync(source, new Extent { End = image.First }, image))
        {
            part = ImagePart.Parser.ParseFrom(message);
            store.Load(part);
        }

        if (part.HasDigest && part.Digest != store.Index.Digest)
        {
            throw new InvalidDataException($"The image of revision {part.Revision} does not have the digest of the node that wrote it.");
        }

        await foreach ((byte[] message, _) in RecordChain.Log.ReadAsync(source, head.Checkpoint.Log, head.Log))
        {
            Replay(store, Entry.Parser.ParseFrom(message));
            store.Commit();
        }

        lock (Lock)
        {
            (Store, _users, _position) = (store, store.Committed.Users, head.Log);
        }

        Announce(formerUsers: null);
    }

    private void Announce(Users? formerUsers)
    {
        Advanced.Pulse();
        if (_users is { } users && users != formerUsers)
        {
            withdraw(users.State.EndedLogins);
        }
    }
}
