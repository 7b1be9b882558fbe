namespace Lattice.Etcd.Mvcc;

/// <summary>Changes a copy of the users and roles, with etcd's rules and errors. Users, roles and permissions stay in order.</summary>
internal static class AuthChanges
{
    private const int MaxNameLength = 256;

    public static StoredUser UserOf(this AuthState state, string name) =>
        state.Users.FirstOrDefault(user => user.Name == name) ?? throw Errors.UserNotFound;

    public static StoredRole RoleOf(this AuthState state, string name) =>
        state.Roles.FirstOrDefault(role => role.Name == name) ?? throw Errors.RoleNotFound;

    public static void Enable(this AuthState state)
    {
        StoredUser root = state.Users.FirstOrDefault(user => user.Name == Users.Root) ?? throw Errors.RootMissing;
        state.Enabled = root.Roles.Contains(Users.Root) ? true : throw Errors.RootRoleMissing;
    }

    /// <summary>Also ends all sessions.</summary>
    public static void Disable(this AuthState state)
    {
        if (state.Enabled)
        {
            (state.Enabled, state.Secret) = (false, ByteString.Empty);
        }
    }

    public static void AddUser(this AuthState state, StoredUser user)
    {
        CheckName(user.Name, Errors.UserEmpty);
        Insert(state.Users, state.Users.Any(other => other.Name == user.Name) ? throw Errors.UserExists : user, other => other.Name);
    }

    public static void DeleteUser(this AuthState state, string name)
    {
        KeepRoot(state, name);
        state.Users.Remove(state.UserOf(name));
    }

    public static void ChangePassword(this AuthState state, string name, string hash)
    {
        StoredUser user = state.UserOf(name);
        user.Password = user.Options?.NoPassword == true ? "" : hash;
    }

    public static void GrantRole(this AuthState state, string name, string role)
    {
        StoredUser user = state.UserOf(name);
        if (!user.Roles.Contains(role))
        {
            Insert(user.Roles, role == Users.Root ? role : state.RoleOf(role).Name, other => other);
        }
    }

    public static void RevokeRole(this AuthState state, string name, string role)
    {
        KeepRoot(state, name == Users.Root ? role : "");
        if (!state.UserOf(name).Roles.Remove(role))
        {
            throw Errors.RoleNotGranted;
        }
    }

    public static void AddRole(this AuthState state, string name)
    {
        CheckName(name, Errors.RoleEmpty);
        StoredRole role = state.Roles.Any(other => other.Name == name) ? throw Errors.RoleExists : new StoredRole { Name = name };
        Insert(state.Roles, role, other => other.Name);
    }

    public static void DeleteRole(this AuthState state, string name)
    {
        KeepRoot(state, name);
        state.Roles.Remove(state.RoleOf(name));
        foreach (StoredUser user in state.Users)
        {
            user.Roles.Remove(name);
        }
    }

    public static void GrantPermission(this AuthState state, string name, Permission? permission)
    {
        var range = new EtcdRange(permission?.Key ?? throw Errors.PermissionNotGiven, permission.RangeEnd);
        if (range.Key.IsEmpty || range.IsEmpty || !Enum.IsDefined(permission.PermType))
        {
            throw Errors.InvalidAuthChange;
        }

        StoredRole role = state.RoleOf(name);
        if (Find(role, range) is { } granted)
        {
            granted.PermType = permission.PermType;
            return;
        }

        role.KeyPermission.Insert(role.KeyPermission.Count(other => KeyComparer.Instance.Compare(other.Key, range.Key) <= 0), permission);
    }

    public static void RevokePermission(this AuthState state, string name, EtcdRange range)
    {
        StoredRole role = state.RoleOf(name);
        role.KeyPermission.Remove(Find(role, range) ?? throw Errors.PermissionNotGranted);
    }

    private static Permission? Find(StoredRole role, EtcdRange range) =>
        role.KeyPermission.FirstOrDefault(permission => new EtcdRange(permission.Key, permission.RangeEnd) == range);

    private static void KeepRoot(AuthState state, string removed)
    {
        if (state.Enabled && removed == Users.Root)
        {
            throw Errors.InvalidAuthChange;
        }
    }

    // Names appear in logs.
    private static void CheckName(string name, Exception ifEmpty)
    {
        if (name.Length is 0 or > MaxNameLength || name.Any(char.IsControl))
        {
            throw name.Length == 0 ? ifEmpty : Errors.Rejected($"a name has at most {MaxNameLength} characters, and no control characters");
        }
    }

    private static void Insert<T>(IList<T> items, T item, Func<T, string> nameOf) =>
        items.Insert(items.Count(other => string.CompareOrdinal(nameOf(other), nameOf(item)) < 0), item);
}
