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
        if (!root.Roles.Contains(Users.Root))
        {
            throw Errors.RootRoleMissing;
        }

        state.Enabled = true;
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
        if (state.Users.Any(other => other.Name == user.Name))
        {
            throw Errors.UserExists;
        }

        InsertInOrder(state.Users, user, other => other.Name);
    }

    public static void DeleteUser(this AuthState state, string name)
    {
        ThrowIfRootIsNeeded(state, name);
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
        if (user.Roles.Contains(role))
        {
            return;
        }

        // The role 'root' needs no definition.
        if (role != Users.Root && !state.HasRole(role))
        {
            throw Errors.RoleNotFound;
        }

        InsertInOrder(user.Roles, role, other => other);
    }

    public static void RevokeRole(this AuthState state, string name, string role)
    {
        if (name == Users.Root)
        {
            ThrowIfRootIsNeeded(state, role);
        }

        if (!state.UserOf(name).Roles.Remove(role))
        {
            throw Errors.RoleNotGranted;
        }
    }

    public static void AddRole(this AuthState state, string name)
    {
        CheckName(name, Errors.RoleEmpty);
        if (state.HasRole(name))
        {
            throw Errors.RoleExists;
        }

        InsertInOrder(state.Roles, new StoredRole { Name = name }, other => other.Name);
    }

    public static void DeleteRole(this AuthState state, string name)
    {
        ThrowIfRootIsNeeded(state, name);
        state.Roles.Remove(state.RoleOf(name));
        foreach (StoredUser user in state.Users)
        {
            user.Roles.Remove(name);
        }
    }

    public static void GrantPermission(this AuthState state, string name, Permission? permission)
    {
        if (permission is null)
        {
            throw Errors.PermissionNotGiven;
        }

        var range = new EtcdRange(permission.Key, permission.RangeEnd);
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

    private static bool HasRole(this AuthState state, string name) => state.Roles.Any(role => role.Name == name);

    /// <summary>While authentication is on, only the user 'root' with the role 'root' is sure to be able to switch it off.</summary>
    private static void ThrowIfRootIsNeeded(AuthState state, string removed)
    {
        if (state.Enabled && removed == Users.Root)
        {
            throw Errors.InvalidAuthChange;
        }
    }

    // Names appear in logs.
    private static void CheckName(string name, Exception ifEmpty)
    {
        if (name.Length == 0)
        {
            throw ifEmpty;
        }

        if (name.Length > MaxNameLength || name.Any(char.IsControl))
        {
            throw Errors.Rejected($"a name has at most {MaxNameLength} characters, and no control characters");
        }
    }

    private static void InsertInOrder<T>(IList<T> items, T item, Func<T, string> nameOf) =>
        items.Insert(items.Count(other => string.CompareOrdinal(nameOf(other), nameOf(item)) < 0), item);
}
