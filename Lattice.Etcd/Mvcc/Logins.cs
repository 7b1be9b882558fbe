using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;

namespace Lattice.Etcd.Mvcc;

/// <summary>
/// Names each thing that gives access by a hash: a user with its password, a role of a user, and the right of a role to read or to write a
/// range. A change that takes one away ends it, and the nodes keep it withdrawn (<c>docs/internals/withdrawals.md</c>). If it is given
/// again, it gets another stamp and so another hash. So only a recovery can bring back what is withdrawn.
/// </summary>
internal static class Logins
{
    private static readonly PermissionType[] Accesses = [PermissionType.Read, PermissionType.Write];

    /// <summary>
    /// Stamps what a change adds, and notes what it ends. Each node that applies the result withdraws that, also if the caller gets no
    /// reply.
    /// </summary>
    public static void NoteChange(AuthState before, AuthState after)
    {
        HashSet<string> former = [.. AllOf(before)];
        HashSet<string> present = [.. AllOf(after)];
        after.Stamps.Clear();
        foreach (string item in present)
        {
            after.Stamps[KeyOf(item)] = former.Contains(item) ? before.Stamps.GetValueOrDefault(KeyOf(item)) : NewStamp();
        }

        after.EndedLogins.Clear();
        after.EndedLogins.AddRange(former.Except(present).Select(item => HashOf(before, item)));
    }

    /// <summary>Returns a copy without what is withdrawn.</summary>
    public static AuthState Without(AuthState state, Func<string, bool> isWithdrawn)
    {
        AuthState rest = state.Clone();
        Keep(rest.Users, user => Remains(Describe(user)));
        foreach (StoredUser user in rest.Users)
        {
            Keep(user.Roles, role => Remains(Describe(user, role)));
        }

        foreach (StoredRole role in rest.Roles)
        {
            Keep(role.KeyPermission, permission => TryNarrow(role, permission));
        }

        return rest;

        bool Remains(string item) => !isWithdrawn(HashOf(state, item));

        bool TryNarrow(StoredRole role, Permission permission)
        {
            PermissionType[] left = [.. AccessesOf(permission).Where(access => Remains(Describe(role, permission, access)))];
            permission.PermType = left is [var only] ? only : permission.PermType;
            return left.Length > 0;
        }
    }

    private static void Keep<T>(IList<T> items, Func<T, bool> isKept)
    {
        for (int i = items.Count - 1; i >= 0; i--)
        {
            if (!isKept(items[i]))
            {
                items.RemoveAt(i);
            }
        }
    }

    private static IEnumerable<string> AllOf(AuthState state) =>
        [
            .. state.Users.Select(Describe),
            .. state.Users.SelectMany(user => user.Roles, Describe),
            .. from role in state.Roles
            from permission in role.KeyPermission
            from access in AccessesOf(permission)
            select Describe(role, permission, access),
        ];

    private static PermissionType[] AccessesOf(Permission permission) =>
        permission.PermType == PermissionType.Readwrite ? Accesses : [permission.PermType];

    private static string Describe(StoredUser user) => $"user {Word(user.Name)} {user.Password}";

    private static string Describe(StoredUser user, string role) => $"role {Word(user.Name)} {Word(role)}";

    private static string Describe(StoredRole role, Permission permission, PermissionType access) =>
        $"permission {Word(role.Name)} {(int)access} {permission.Key.ToBase64()} {permission.RangeEnd.ToBase64()}";

    private static string Word(string name) => ByteString.CopyFromUtf8(name).ToBase64();

    private static ulong KeyOf(string item) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(item));

    private static ulong NewStamp() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    private static string HashOf(AuthState state, string item) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{state.Stamps.GetValueOrDefault(KeyOf(item))} {item}")));
}
