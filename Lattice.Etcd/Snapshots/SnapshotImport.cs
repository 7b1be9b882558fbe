using System.Buffers.Binary;
using System.Security.Cryptography;
using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Snapshots;

/// <summary>The key space in a snapshot of etcd 3.4 to 3.6, whose buckets have the same format.</summary>
public sealed class SnapshotImport
{
    private const int PageMultiple = 512;
    private const int RevisionBytes = 17;

    /// <summary>Reads and checks the whole file.</summary>
    /// <exception cref="InvalidDataException">The file is no intact snapshot. The message follows "because".</exception>
    public SnapshotImport(Stream file)
    {
        var database = new BoltReader(file);
        HasChecksum = file.Length % PageMultiple == SHA256.HashSizeInBytes;
        if (HasChecksum ? !MatchesChecksum(file) : file.Length % PageMultiple != 0)
        {
            throw new InvalidDataException(HasChecksum ? "its checksum does not match" : "its end is missing");
        }

        try
        {
            Store store =
                database.Has("key") && database.Has("meta") ? Load(database) : throw new InvalidDataException("it has no etcd keys");
            (Image, Keys) = (store.Capture(), store.Index.Keys);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or ArgumentException)
        {
            throw new InvalidDataException("one of its rows is damaged", e);
        }
    }

    /// <summary>False for a copy of <c>member/snap/db</c>.</summary>
    public bool HasChecksum { get; }

    public IEnumerable<string> UserNames => Image.State.Users.State.Users.Select(user => user.Name);

    internal StoreImage Image { get; }

    internal long Keys { get; }

    public SnapshotSummary Summary
    {
        get
        {
            (StoreState state, AuthState auth) = (Image.State, Image.State.Users.State);
            long compacted = Math.Max(0, state.Compacted);
            return new SnapshotSummary(
                state.Revision,
                compacted,
                Keys,
                Image.Leases.Length,
                auth.Users.Count,
                auth.Roles.Count,
                auth.Enabled
            );
        }
    }

    /// <summary>Returns the messages of an import, each with the bytes of the image that it carries.</summary>
    public IEnumerable<(byte[] Message, int ImageBytes, bool IsLast)> Messages(ulong id, int pieceBytes) =>
        Pieces(id, pieceBytes).Select(piece => (piece.ToByteArray(), piece.Data.Length, piece.EndsImage));

    /// <summary>Returns the image in pieces of a maximum size.</summary>
    internal IEnumerable<ImportPiece> Pieces(ulong id, int pieceBytes)
    {
        ImportPiece? held = null;
        foreach (byte[] part in Image.Parts().Select(part => part.ToByteArray()))
        {
            for (int at = 0; at < part.Length; at += pieceBytes)
            {
                if (held is not null)
                {
                    yield return held;
                }

                int length = Math.Min(pieceBytes, part.Length - at);
                held = new ImportPiece
                {
                    Id = id,
                    Number = (held?.Number + 1) ?? 0,
                    Data = ByteString.CopyFrom(part, at, length),
                    EndsPart = at + length == part.Length,
                };
            }
        }

        yield return new ImportPiece(held) { EndsImage = true };
    }

    private static bool MatchesChecksum(Stream file)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[1 << 20];
        file.Position = 0;
        for (long left = file.Length - SHA256.HashSizeInBytes; left > 0; left -= buffer.Length)
        {
            Span<byte> next = buffer.AsSpan(0, (int)Math.Min(left, buffer.Length));
            file.ReadExactly(next);
            hash.AppendData(next);
        }

        file.ReadExactly(buffer, 0, SHA256.HashSizeInBytes);
        return hash.GetHashAndReset().AsSpan().SequenceEqual(buffer.AsSpan(0, SHA256.HashSizeInBytes));
    }

    private static long NumberOf(byte[]? bytes) => bytes is null ? -1 : BinaryPrimitives.ReadInt64BigEndian(bytes);

    private static Store Load(BoltReader database)
    {
        // etcd completes a scheduled compaction when it starts.
        long compacted = Math.Max(
            NumberOf(database.Read("meta", "finishedCompactRev")),
            NumberOf(database.Read("meta", "scheduledCompactRev"))
        );
        long revision = 1;
        var store = new Store();
        foreach ((byte[] position, byte[] value) in database.Read("key"))
        {
            revision =
                NumberOf(position) is var next && next >= revision ? next : throw new InvalidDataException("its keys are not in order");
            KeyValue version = KeyValue.Parser.WithDiscardUnknownFields(true).ParseFrom(value);
            bool isDeletion = position.Length > RevisionBytes;
            if (!isDeletion && !version.Key.IsEmpty && (version.ModRevision != revision || version.Version <= 0))
            {
                throw new InvalidDataException($"its row of revision {revision} is damaged");
            }

            // A row without a key only raises the revision, after 'etcdutl snapshot restore --bump-revision'.
            if (!version.Key.IsEmpty)
            {
                store.Index.Append(isDeletion ? new KeyValue { Key = version.Key, ModRevision = revision } : version);
            }
        }

        store.Index.Compact(compacted);
        store.Load(
            new ImagePart
            {
                Revision = Math.Max(revision, compacted),
                Compacted = compacted,
                Leases = { database.Read("lease").Select(row => Lease.Parser.WithDiscardUnknownFields(true).ParseFrom(row.Value)) },
                Auth = AuthOf(database),
            }
        );
        return store;
    }

    private static AuthState? AuthOf(BoltReader database)
    {
        var state = new AuthState
        {
            Enabled = database.Read("auth", "authEnabled") is [1],
            Revision = (ulong)Math.Max(2, NumberOf(database.Read("auth", "authRevision"))),
            Users = { database.Read("authUsers").Select(row => StoredUser.Parser.WithDiscardUnknownFields(true).ParseFrom(row.Value)) },
            Roles = { database.Read("authRoles").Select(row => StoredRole.Parser.WithDiscardUnknownFields(true).ParseFrom(row.Value)) },
            Secret = Users.NewSecret(),
        };

        // The users of an earlier import of this snapshot may be withdrawn by now.
        Logins.NoteChange(Users.None.State, state);
        return Users.SizeOf(state) > Users.MaxBytes
                ? throw new InvalidDataException($"its users and roles have more than {Users.MaxBytes >> 20} MiB")
            : state.Users.DistinctBy(user => user.Name).Count() < state.Users.Count ? throw new InvalidDataException("it has a user twice")
            : state.Users.Count + state.Roles.Count > 0 ? state
            : null;
    }
}
