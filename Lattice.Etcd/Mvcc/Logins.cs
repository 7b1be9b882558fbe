using System.Security.Cryptography;
using System.Text;

namespace Lattice.Etcd.Mvcc;

/// <summary>
/// Names a user with its password and rights by a hash. A change that takes any of these away ends the login, and the nodes keep it
/// withdrawn (<c>docs/internals/withdrawals.md</c>). So only a recovery can bring back a user whose login is withdrawn.
/// </summary>
internal static class Logins
{
    public static string Of(StoredUser user) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{user.Stamp.ToBase64()} {user.Password} {user.Name}")));

    /// <summary>Gives new logins to the users that a change adds, and to those that lose a right by it.</summary>
    public static void Renew(Users before, AuthState changed)
    {
        var after = new Users(changed);
        foreach (StoredUser user in changed.Users)
        {
            if (before.Find(user.Name) is not { } former || !after.HasRightsOf(user, before, former))
            {
                user.Stamp = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(12));
            }
        }
    }

    /// <summary>
    /// Notes the logins that a change ends in its result. Each node that applies it withdraws them, also if its caller gets no reply.
    /// </summary>
    public static void NoteEnded(AuthState before, AuthState after)
    {
        after.EndedLogins.Clear();
        after.EndedLogins.AddRange(before.Users.Select(Of).Except(after.Users.Select(Of)));
    }
}
