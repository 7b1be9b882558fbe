using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Mvcc;

/// <summary>etcd's users and roles at one of their revisions. Immutable.</summary>
internal sealed class Users(AuthState state)
{
    /// <summary>Name of the role that may do everything, and of the user that has to have it.</summary>
    public const string Root = "root";

    /// <summary>Each change is an entry with all users and roles.</summary>
    public const int MaxBytes = 1 << 20;

    private const string SessionPrefix = "user.";

    private readonly Lazy<Dictionary<string, StoredUser>> _byName = new(() => state.Users.ToDictionary(user => user.Name));
    private readonly ConcurrentDictionary<string, Principal> _principals = new(StringComparer.Ordinal);
    private volatile Restriction? _lastRestriction;

    private sealed record Restriction(WithdrawalList Withdrawals, Users Remaining);

    public static Users None { get; } = new(new AuthState { Revision = 1 });

    public AuthState State => state;

    /// <summary>A client as long as authentication is off.</summary>
    public Principal Anyone { get; } = Principal.Anyone with { AuthRevision = state.Revision };

    /// <summary>The size that <see cref="MaxBytes"/> limits.</summary>
    public static int SizeOf(AuthState state) => new AuthState { Users = { state.Users }, Roles = { state.Roles } }.CalculateSize();

    public static ByteString NewSecret() => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(32));

    public static bool IsSession(string? token) => token?.StartsWith(SessionPrefix, StringComparison.Ordinal) == true;

    public static string Describe(string user) => $"user '{user}'";

    public StoredUser? Find(string name) => _byName.Value.GetValueOrDefault(name);

    /// <summary>Leaves out what a recovery has brought back after it was withdrawn (<see cref="Logins"/>).</summary>
    public Users Without(WithdrawalList withdrawals)
    {
        if (_lastRestriction is { } last && last.Withdrawals == withdrawals)
        {
            return last.Remaining;
        }

        AuthState rest = Logins.Without(state, withdrawals.HasLogin);
        Users remaining = rest.Equals(state) ? this : new Users(rest);
        _lastRestriction = new Restriction(withdrawals, remaining);
        return remaining;
    }

    /// <summary>Returns a token that all nodes accept until the user is deleted or gets another password. No node stores it.</summary>
    public string BeginSession(StoredUser user)
    {
        byte[] signature = HMACSHA256.HashData(state.Secret.Span, Encoding.UTF8.GetBytes($"{user.Password} {user.Name}"));
        return $"{SessionPrefix}{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user.Name))}.{Base64Url.EncodeToString(signature)}";
    }

    /// <summary>Returns the user of a session's token, or else of a certificate; null if there is none.</summary>
    public Principal? Identify(Credentials client) =>
        (client.Token is { } token ? UserOf(token) : Find(client.Certificate ?? "")) is { } user
            ? _principals.GetOrAdd(user.Name, static (_, of) => of.Users.PrincipalOf(of.User), (Users: this, User: user))
            : null;

    private StoredUser? UserOf(string session) =>
        session.Split('.') is [_, var name, _]
        && Base64Url.IsValid(name)
        && Find(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name))) is { Password.Length: > 0 } user
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(session), Encoding.UTF8.GetBytes(BeginSession(user)))
            ? user
            : null;

    private Principal PrincipalOf(StoredUser user)
    {
        string name = Describe(user.Name);
        if (user.Roles.Contains(Root))
        {
            return Anyone with { Name = name };
        }

        EtcdRange[] readable = RangesOf(user, PermissionType.Read);
        EtcdRange[] writable = RangesOf(user, PermissionType.Write);
        return new Principal(name, LatticeRole.Write, KeysOf(readable), KeysOf(writable), state.Revision)
        {
            Share = ShareOf(name, writable),
        };
    }

    // As in etcd, the permission to write does not include the one to read.
    private EtcdRange[] RangesOf(StoredUser user, PermissionType type) =>
        [
            .. state
                .Roles.Where(role => user.Roles.Contains(role.Name))
                .SelectMany(role => role.KeyPermission)
                .Where(permission => permission.PermType == type || permission.PermType == PermissionType.Readwrite)
                .Select(permission => new EtcdRange(permission.Key, permission.RangeEnd)),
        ];

    private static KeyRanges KeysOf(EtcdRange[] ranges) => new(ranges.Select(range => range.Bounds));

    /// <summary>Returns null if a range that the user may write has no prefix.</summary>
    private static SpaceShare? ShareOf(string owner, EtcdRange[] writable)
    {
        var share = new SpaceShare { Owner = owner };
        foreach (ByteString prefix in writable.Select(range => range.CommonPrefix).Order(KeyComparer.Instance))
        {
            if (share.Prefixes is not [.., var last] || !prefix.Span.StartsWith(last.Span))
            {
                share.Prefixes.Add(prefix);
            }
        }

        return share.Prefixes is [{ IsEmpty: true }] ? null : share;
    }
}
