using Grpc.Core;
using Lattice.Etcd.Mvcc;
using Lattice.Node.Withdrawals;

namespace Lattice.Etcd.Services;

/// <summary>
/// etcd's users and roles. The cluster's tokens are listed among the users, with their three roles. A token is its own password.
/// </summary>
internal sealed class AuthService(EtcdLayer layer, Gatekeeper gate)
{
    private static readonly string[] TokenRoles = ["admin", "read", "write"];

    private readonly IEtcdAdministration _administration = gate.Administration;

    public void AddTo(IMethodTable table)
    {
        Add<AuthenticateRequest, AuthenticateResponse>("Authenticate", "authenticate", LatticeRole.None, AuthenticateAsync);
        Add<EmptyRequest, AuthStatusResponse>("AuthStatus", "status", LatticeRole.None, (_, call) => StatusAsync(call));
        Add<EmptyRequest, UsersResponse>("UserList", "user/list", LatticeRole.Admin, (_, call) => ListUsersAsync(call));
        Add<UserRequest, RolesResponse>("UserGet", "user/get", LatticeRole.Read, GetUserAsync);
        Add<EmptyRequest, RolesResponse>("RoleList", "role/list", LatticeRole.Read, (_, call) => ListRolesAsync(call));
        Add<RoleRequest, PermissionsResponse>("RoleGet", "role/get", LatticeRole.Read, GetRoleAsync);
        Add<UserRequest, EmptyResponse>("UserAdd", "user/add", LatticeRole.Admin, AddUserAsync);
        Add<UserRequest, EmptyResponse>("UserChangePassword", "user/changepw", LatticeRole.Admin, ChangePasswordAsync);
        Change<EmptyRequest>("AuthEnable", "enable", _ => "auth enable", (state, _) => Switch(state, on: true));
        Change<EmptyRequest>("AuthDisable", "disable", _ => "auth disable", (state, _) => Switch(state, on: false));
        Change<UserRequest>("UserDelete", "user/delete", r => $"user delete {r.Name}", (state, r) => state.DeleteUser(r.Name));
        Change<UserGrantRequest>(
            "UserGrantRole",
            "user/grant",
            r => $"user grant-role {r.User} {r.Role}",
            (state, r) => state.GrantRole(r.User, r.Role)
        );
        Change<UserRevokeRequest>(
            "UserRevokeRole",
            "user/revoke",
            r => $"user revoke-role {r.Name} {r.Role}",
            (state, r) => state.RevokeRole(r.Name, r.Role)
        );
        Change<RoleAddRequest>("RoleAdd", "role/add", r => $"role add {r.Name}", (state, r) => state.AddRole(r.Name));
        Change<RoleRequest>("RoleDelete", "role/delete", r => $"role delete {r.Role}", (state, r) => state.DeleteRole(r.Role));
        Change<RoleGrantRequest>(
            "RoleGrantPermission",
            "role/grant",
            r => $"role grant-permission {r.Name} {r.Perm.PermType.ToString().ToLowerInvariant()} {Show(r.Perm.Key, r.Perm.RangeEnd)}",
            (state, r) => state.GrantPermission(r.Name, r.Perm)
        );
        Change<RoleRequest>(
            "RoleRevokePermission",
            "role/revoke",
            r => $"role revoke-permission {r.Role} {Show(r.Key, r.RangeEnd)}",
            (state, r) => state.RevokePermission(r.Role, new EtcdRange(r.Key, r.RangeEnd))
        );

        void Add<TRequest, TResponse>(string method, string path, LatticeRole role, Func<TRequest, Call, Task<TResponse>> handle)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() =>
            table.Unary(new($"etcdserverpb.Auth/{method}", role, $"auth/{path}"), handle);

        void Change<TRequest>(string method, string path, Func<TRequest, string> describe, Action<AuthState, TRequest> change)
            where TRequest : class, IMessage<TRequest>, new() =>
            Add<TRequest, EmptyResponse>(method, path, LatticeRole.Admin, (request, call) =>
                ChangeAsync(call, () => describe(request), state => change(state, request))
            );
    }

    private static string Show(ByteString key, ByteString end) => KeyChecks.Show(key) + (end.IsEmpty ? "" : $" {KeyChecks.Show(end)}");

    private static bool IsToken(Principal caller) => caller.AuthRevision == 0;

    private static Permission OfAllKeys(PermissionType type, ByteString first) =>
        new()
        {
            PermType = type,
            Key = first,
            RangeEnd = EtcdRange.Zero,
        };

    private async Task<Users> ReadAsync(Call call)
    {
        // In this order. A later withdrawal would hide a user whose new login has not been applied here yet.
        WithdrawalList withdrawals = _administration.Withdrawals.Known;
        await layer.Barrier.PassAsync(call.Cancellation);
        return layer.Space.Users!.Without(withdrawals);
    }

    /// <summary>Like <see cref="ReadAsync"/>, but also without a majority, so that an operator can log in and save a snapshot.</summary>
    private async Task<Users> ReadKnownAsync(Call call)
    {
        WithdrawalList withdrawals = _administration.Withdrawals.Known;
        await layer.CatchUpAsync(call.Cancellation);
        return layer.Space.Users?.Without(withdrawals) ?? throw Errors.Timeout;
    }

    private async Task<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, Call call)
    {
        Credentials asToken = call.Client with { Token = request.Password };
        if (_administration.IsToken(asToken))
        {
            try
            {
                _administration.Authorize(asToken, call.Method, LatticeRole.Read, keys: null);
                return new AuthenticateResponse { Header = layer.Header(), Token = request.Password };
            }
            catch (RpcException)
            {
                throw Errors.AuthFailed;
            }
        }

        Users users = await ReadKnownAsync(call);
        StoredUser? user = gate.IsOn(users) ? users.Find(request.Name) : throw Errors.AuthNotEnabled;
        if (user is null || !await Passwords.VerifyAsync(request.Password, user.Password, call.Cancellation))
        {
            _administration.Deny(
                asToken,
                call.Method,
                who: null,
                user is null ? "its user is unknown" : $"the password of the {Users.Describe(user.Name)} is wrong"
            );
            throw Errors.AuthFailed;
        }

        return new AuthenticateResponse { Header = layer.Header(), Token = users.BeginSession(user) };
    }

    private async Task<AuthStatusResponse> StatusAsync(Call call)
    {
        Users users = await ReadKnownAsync(call);
        return new AuthStatusResponse
        {
            Header = layer.Header(),
            Enabled = gate.IsOn(users),
            AuthRevision = users.State.Revision,
        };
    }

    private async Task<UsersResponse> ListUsersAsync(Call call)
    {
        IEnumerable<string> names = (await ReadAsync(call)).State.Users.Select(user => user.Name);
        await call.DemandAsync(LatticeRole.Admin);
        names = names.Union(_administration.Tokens.Select(token => token.Name)).Order(StringComparer.Ordinal);
        return new UsersResponse { Header = layer.Header(), Users = { names } };
    }

    private async Task<RolesResponse> GetUserAsync(UserRequest request, Call call)
    {
        Users users = await ReadAsync(call);
        await DemandAdminUnlessAsync(call, caller => caller.Name == Users.Describe(request.Name));
        LatticeRole[] ofTokens =
        [
            .. _administration.Tokens.Where(token => token.Name == request.Name).Select(token => token.Role).Distinct(),
        ];
        IEnumerable<string> roles =
            users.Find(request.Name) is null && ofTokens.Length > 0
                ? ofTokens.Where(role => role != LatticeRole.None).Select(role => role.ToString().ToLowerInvariant())
                : users.State.UserOf(request.Name).Roles;
        return new RolesResponse { Header = layer.Header(), Roles = { roles } };
    }

    private async Task<RolesResponse> ListRolesAsync(Call call)
    {
        Users users = await ReadAsync(call);
        Principal caller = await DemandAdminUnlessAsync(call, IsToken);
        IEnumerable<string> names = caller.Role == LatticeRole.Admin ? users.State.Roles.Select(role => role.Name) : [];
        names = names.Union(_administration.RequiresTokens ? TokenRoles : []).Order(StringComparer.Ordinal);
        return new RolesResponse { Header = layer.Header(), Roles = { names } };
    }

    private async Task<PermissionsResponse> GetRoleAsync(RoleRequest request, Call call)
    {
        AuthState state = (await ReadAsync(call)).State;
        bool isOfTokens =
            _administration.RequiresTokens && TokenRoles.Contains(request.Role) && state.Roles.All(r => r.Name != request.Role);
        await DemandAdminUnlessAsync(call, caller =>
            isOfTokens || state.Users.Any(user => Users.Describe(user.Name) == caller.Name && user.Roles.Contains(request.Role))
        );
        IEnumerable<Permission> permissions =
            isOfTokens ? [OfAllKeys(request.Role == "read" ? PermissionType.Read : PermissionType.Readwrite, EtcdRange.Zero)]
            : state.RoleOf(request.Role) is { Name: not Users.Root } role ? role.KeyPermission
            : [OfAllKeys(PermissionType.Readwrite, ByteString.Empty)];
        return new PermissionsResponse { Header = layer.Header(), Perm = { permissions } };
    }

    private static async Task<Principal> DemandAdminUnlessAsync(Call call, Func<Principal, bool> isExempt) =>
        await call.DemandAsync(LatticeRole.Read) is var caller && isExempt(caller) ? caller : await call.DemandAsync(LatticeRole.Admin);

    private async Task<EmptyResponse> AddUserAsync(UserRequest request, Call call)
    {
        var user = new StoredUser { Name = request.Name, Options = request.Options ?? new UserOptions() };
        user.Password = user.Options.NoPassword ? "" : await Passwords.HashAsync(request.Password, call.Cancellation);
        return await ChangeAsync(call, () => $"user add {request.Name}", state => state.AddUser(user));
    }

    private async Task<EmptyResponse> ChangePasswordAsync(UserRequest request, Call call)
    {
        string hash = await Passwords.HashAsync(request.Password, call.Cancellation);
        return await ChangeAsync(call, () => $"user passwd {request.Name}", state => state.ChangePassword(request.Name, hash));
    }

    private void Switch(AuthState state, bool on)
    {
        if (!_administration.RequiresTokens)
        {
            ((Action)(on ? state.Enable : state.Disable))();
        }
        else if (!on)
        {
            throw Errors.Unsupported("[security] tokens_file in the nodes' configuration switches authentication on");
        }
    }

    /// <summary>Replaces the users and roles, unless another change was faster. Then it begins again.</summary>
    private async Task<EmptyResponse> ChangeAsync(Call call, Func<string> describe, Action<AuthState> change)
    {
        while (true)
        {
            Users users = await ReadAsync(call);
            AuthState before = users.State;
            Principal caller = await call.DemandAsync(LatticeRole.Admin);
            AuthState after = before.Clone();
            change(after);
            if (after.Equals(before))
            {
                return new EmptyResponse { Header = layer.Header() };
            }

            (after.Revision, after.Secret) = (before.Revision + 1, after.Secret.IsEmpty ? Users.NewSecret() : after.Secret);
            if (Users.SizeOf(after) > Math.Max(Users.MaxBytes, Users.SizeOf(before)))
            {
                throw Errors.Rejected($"users and roles may have {Users.MaxBytes >> 20} MiB together. Delete unused ones");
            }

            Logins.NoteChange(before, after);
            try
            {
                await layer.ProposeAsync(new Proposal { Auth = after, AuthRevision = before.Revision }, call.Cancellation);
            }
            catch (RpcException e) when (e.Is(Errors.OldAuthRevision))
            {
                continue;
            }

            _administration.Audit(caller.Description, $"etcd {describe()}");
            await _administration.Withdrawals.WithdrawEverywhereAsync(after.EndedLogins);
            await layer.Barrier.PassAsync(call.Cancellation);
            return new EmptyResponse { Header = layer.Header() };
        }
    }
}
