using Authpb;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace Lattice.Etcd.Tests;

/// <summary>Lattice and a real etcd get the same changes of users and roles, and have to permit the same requests.</summary>
[Full(Part.Etcd)]
public sealed class AuthComparisonTests
{
    private static readonly string[] Users = ["root", "ann", "bob"];
    private static readonly string[] Roles = ["root", "x", "y"];

    // Each first key has one end: etcd 3.4 adds a permission twice if another one begins with the same key.
    private static readonly (string Key, string End)[] Granted = [("a", "c"), ("b", ""), ("c", "e"), ("d", "f"), ("g", "\0")];

    private readonly Random _random = new(int.Parse(Environment.GetEnvironmentVariable("LATTICE_ETCD_SEED") ?? "2", provider: null));

    [Fact]
    public async Task Random_changes_and_requests_of_users_have_the_same_responses()
    {
        using var real = new RealEtcd();
        await real.StartAsync();
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        Side[] sides = [new(real.Connection), new(cluster[1])];
        HashSet<string> seen = [];
        for (int i = 0; i < 3000; i++)
        {
            string? user = _random.Next(10) switch
            {
                0 => null,
                < 5 => "root",
                _ => Pick(Users),
            };
            IMessage request = _random.Next(2) == 0 ? NextChange() : NextRequest();
            string[] answers = await Task.WhenAll(sides.Select(side => side.AnswerAsync(user, request)));
            ComparisonTests.AssertSame($"{i}: {user} sends {request.Descriptor.Name} {request}", answers[0], answers[1]);
            seen.Add($"{request.Descriptor.Name} {(answers[0][0] == '{' ? "OK" : answers[0].Split(' ')[0])}");
        }

        string[] expected = ["AuthEnableRequest OK", "AuthDisableRequest OK", "PutRequest PermissionDenied", "TxnRequest PermissionDenied"];
        Assert.Subset(seen, expected.ToHashSet());
    }

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    private IMessage NextChange()
    {
        (string user, string role, (string key, string end)) = (Pick(Users), Pick(Roles), Pick(Granted));
        var permission = new Permission
        {
            PermType = (Permission.Types.Type)_random.Next(3),
            Key = Bytes(key),
            RangeEnd = Bytes(end),
        };

        // etcd 3.5 shows all keys for the role root, and 3.4 its stored permissions.
        string other = Pick(Roles[1..]);
        return _random.Next(100) switch
        {
            < 8 => new AuthUserAddRequest
            {
                Name = _random.Next(9) == 0 ? "" : user,
                Password = user,
                Options = new(),
            },
            < 9 => new AuthUserDeleteRequest { Name = user },
            < 11 => new AuthUserChangePasswordRequest { Name = user, Password = user },
            < 24 => new AuthUserGrantRoleRequest { User = user, Role = user == "root" ? role : other },
            < 29 => new AuthUserRevokeRoleRequest { Name = user, Role = role },
            < 37 => new AuthRoleAddRequest { Name = _random.Next(9) == 0 ? "" : role },
            < 38 => new AuthRoleDeleteRequest { Role = role },
            < 58 => new AuthRoleGrantPermissionRequest { Name = other, Perm = permission },
            < 65 => new AuthRoleRevokePermissionRequest
            {
                Role = other,
                Key = Bytes(key),
                RangeEnd = Bytes(end),
            },
            < 73 => new AuthUserGetRequest { Name = user },
            < 81 => new AuthRoleGetRequest { Role = other },
            < 85 => new AuthUserListRequest(),
            < 89 => new AuthRoleListRequest(),
            < 92 => new AuthenticateRequest { Name = user, Password = "wrong" },
            < 99 => new AuthEnableRequest(),
            _ => new AuthDisableRequest(),
        };
    }

    private IMessage NextRequest()
    {
        char first = (char)('a' + _random.Next(8));
        ByteString key = Bytes($"{first}");
        ByteString end = Bytes(Pick(["", "", $"{(char)(first + 1)}", $"{(char)(first + 3)}", "\0"]));
        var range = new RangeRequest { Key = key, RangeEnd = end };
        var put = new PutRequest { Key = key, Value = key };
        return _random.Next(4) switch
        {
            0 => range,
            1 => new PutRequest(put) { PrevKv = _random.Next(2) == 0 },
            2 => new DeleteRangeRequest
            {
                Key = key,
                RangeEnd = end,
                PrevKv = _random.Next(2) == 0,
            },
            _ => new TxnRequest
            {
                Compare =
                {
                    new Compare { Key = Bytes(Pick(["a", "d"])), Version = 0 },
                },
                Success = { new RequestOp { RequestRange = range } },
                Failure = { new RequestOp { RequestPut = put } },
            },
        };
    }

    /// <summary>One of the servers, with the sessions of its users. A user's password is its name.</summary>
    private sealed class Side(Connection to)
    {
        private readonly Dictionary<string, Metadata> _sessions = [];

        public async Task<string> AnswerAsync(string? user, IMessage request)
        {
            try
            {
                object response = await SendAsync(
                    request,
                    user is null ? [] : _sessions[user] = _sessions.GetValueOrDefault(user) ?? await LogInAsync(user)
                );
                if (
                    request
                    is AuthEnableRequest
                        or AuthDisableRequest
                        or AuthUserAddRequest
                        or AuthUserDeleteRequest
                        or AuthUserChangePasswordRequest
                )
                {
                    _sessions.Clear();
                }

                return $"{response}";
            }
            catch (RpcException e)
            {
                return $"{e.StatusCode} {e.Status.Detail}";
            }
        }

        private async Task<Metadata> LogInAsync(string user)
        {
            try
            {
                return [new("token", (await to.Auth.AuthenticateAsync(new AuthenticateRequest { Name = user, Password = user })).Token)];
            }
            catch (RpcException e) when (e.Status.Detail == "etcdserver: authentication is not enabled")
            {
                return [];
            }
        }

        private async Task<object> SendAsync(IMessage request, Metadata session) =>
            request switch
            {
                RangeRequest r => await to.Kv.RangeAsync(r, session),
                PutRequest r => await to.Kv.PutAsync(r, session),
                DeleteRangeRequest r => await to.Kv.DeleteRangeAsync(r, session),
                TxnRequest r => await to.Kv.TxnAsync(r, session),
                AuthUserAddRequest r => await to.Auth.UserAddAsync(r, session),
                AuthUserDeleteRequest r => await to.Auth.UserDeleteAsync(r, session),
                AuthUserChangePasswordRequest r => await to.Auth.UserChangePasswordAsync(r, session),
                AuthUserGrantRoleRequest r => await to.Auth.UserGrantRoleAsync(r, session),
                AuthUserRevokeRoleRequest r => await to.Auth.UserRevokeRoleAsync(r, session),
                AuthUserGetRequest r => await to.Auth.UserGetAsync(r, session),
                AuthUserListRequest r => await to.Auth.UserListAsync(r, session),
                AuthRoleAddRequest r => await to.Auth.RoleAddAsync(r, session),
                AuthRoleDeleteRequest r => await to.Auth.RoleDeleteAsync(r, session),
                AuthRoleGrantPermissionRequest r => await to.Auth.RoleGrantPermissionAsync(r, session),
                AuthRoleRevokePermissionRequest r => await to.Auth.RoleRevokePermissionAsync(r, session),
                AuthRoleGetRequest r => await to.Auth.RoleGetAsync(r, session),
                AuthRoleListRequest r => await to.Auth.RoleListAsync(r, session),
                AuthEnableRequest r => await to.Auth.AuthEnableAsync(r, session),
                AuthDisableRequest r => await to.Auth.AuthDisableAsync(r, session),
                _ => await to.Auth.AuthenticateAsync((AuthenticateRequest)request),
            };
    }
}
