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

    public static IEnumerable<string> FindEnded(AuthState before, AuthState after) =>
        before.Users.Select(Of).Except(after.Users.Select(Of));
}
