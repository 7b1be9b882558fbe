using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Services;

/// <summary>Presents Lattice's access tokens as users, and their three roles as roles. A token is its user's password.</summary>
internal sealed class AuthService(EtcdLayer layer, IEtcdAdministration administration)
{
    private static readonly string[] Roles = ["admin", "read", "write"];

    private static readonly (string Method, string Path)[] Changes =
    [
        ("UserAdd", "user/add"),
        ("UserDelete", "user/delete"),
        ("UserChangePassword", "user/changepw"),
        ("UserGrantRole", "user/grant"),
        ("UserRevokeRole", "user/revoke"),
        ("RoleAdd", "role/add"),
        ("RoleDelete", "role/delete"),
        ("RoleGrantPermission", "role/grant"),
        ("RoleRevokePermission", "role/revoke"),
    ];

    public void AddTo(IMethodTable table)
    {
        Add<AuthenticateRequest, AuthenticateResponse>("Authenticate", "authenticate", Role.None, Authenticate);
        Add<EmptyRequest, AuthStatusResponse>("AuthStatus", "status", Role.None, (_, _) =>
            new() { Header = layer.Header(), Enabled = administration.RequiresTokens }
        );
        Add<EmptyRequest, EmptyResponse>("AuthEnable", "enable", Role.Admin, (_, _) => Switch(on: true));
        Add<EmptyRequest, EmptyResponse>("AuthDisable", "disable", Role.Admin, (_, _) => Switch(on: false));
        Add<EmptyRequest, UsersResponse>("UserList", "user/list", Role.Admin, (_, _) =>
            new() { Header = layer.Header(), Users = { administration.Users.Select(user => user.Name).Distinct().Order() } }
        );
        Add<UserRequest, RolesResponse>("UserGet", "user/get", Role.Admin, (request, _) => RolesOf(request.Name));
        Add<EmptyRequest, RolesResponse>("RoleList", "role/list", Role.Read, (_, _) =>
            new() { Header = layer.Header(), Roles = { Roles } }
        );
        Add<RoleRequest, PermissionsResponse>("RoleGet", "role/get", Role.Read, (request, _) => PermissionsOf(request.Role));
        foreach ((string method, string path) in Changes)
        {
            Add<EmptyRequest, EmptyResponse>(method, path, Role.Admin, (_, _) =>
                throw Errors.Unsupported("Users are access tokens with the role read, write or admin. Use 'lattice token'")
            );
        }

        void Add<TRequest, TResponse>(string method, string path, Role role, Func<TRequest, Call, TResponse> handle)
            where TRequest : class, IMessage, new()
            where TResponse : class, IMessage, new() =>
            table.Unary<TRequest, TResponse>(new($"etcdserverpb.Auth/{method}", role, $"auth/{path}"), (request, call) =>
                Task.FromResult(handle(request, call))
            );
    }

    // The client gets its own token back, so it is valid on all nodes, and a revocation takes effect at once.
    private AuthenticateResponse Authenticate(AuthenticateRequest request, Call call) =>
        !administration.RequiresTokens ? throw Errors.AuthNotEnabled
        : administration.Authorize(request.Password, Role.Read, call.Method, call.Address) != Access.Granted ? throw Errors.AuthFailed
        : new AuthenticateResponse { Header = layer.Header(), Token = request.Password };

    private EmptyResponse Switch(bool on) =>
        on == administration.RequiresTokens
            ? new EmptyResponse { Header = layer.Header() }
            : throw Errors.Unsupported("[security] tokens_file in the nodes' configuration switches authentication on");

    private RolesResponse RolesOf(string name)
    {
        string[] roles = [.. administration.Users.Where(user => user.Name == name).Select(user => user.Role.ToString().ToLowerInvariant())];
        return roles.Length > 0 ? new RolesResponse { Header = layer.Header(), Roles = { roles.Distinct() } } : throw Errors.UserNotFound;
    }

    private PermissionsResponse PermissionsOf(string role)
    {
        PermissionType type = role == "read" ? PermissionType.Read : PermissionType.Readwrite;
        var all = new Permission
        {
            PermType = type,
            Key = EtcdRange.Zero,
            RangeEnd = EtcdRange.Zero,
        };
        return Roles.Contains(role) ? new PermissionsResponse { Header = layer.Header(), Perm = { all } } : throw Errors.RoleNotFound;
    }
}
