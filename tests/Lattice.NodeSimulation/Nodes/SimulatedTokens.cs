using Lattice.Grains.Access;
using Lattice.Node.Admission;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The tokens file that all nodes of a run have. The secret of each token is its name.</summary>
internal sealed class SimulatedTokens(SeededRandom random) : ITokenFile
{
    public const string Operator = "operator";
    public const string Bank = "bank";
    public const string Guest = "guest";
    public const string GuestPrefix = "guest/";
    public const int GuestBytes = 2_000;

    private readonly TokenRecord[] _tokens =
    [
        Create(Operator, LatticeRole.Admin),
        Create(Bank, LatticeRole.None) with
        {
            Grants = Writes("account/", "receipt/", "counter", "other"),
            QuotaRequests = random.Pick([40, 100, 1_000]),
        },
        Create(Guest, LatticeRole.None) with
        {
            Grants = Writes(GuestPrefix),
            QuotaBytes = GuestBytes,
        },
    ];

    public string Path => "/etc/tokens.json";

    public bool Exists => true;

    public static TokenRecord Create(string name, LatticeRole role) =>
        new(name, role, AccessToken.HashOf(name), DateTimeOffset.UnixEpoch, ExpiresAt: null, RevokedAt: null);

    public bool HasChanged() => false;

    public IReadOnlyList<TokenRecord> Read() => _tokens;

    private static Grant[] Writes(params string[] prefixes) => [.. prefixes.Select(prefix => new Grant(LatticeRole.Write, prefix))];
}
