using Lattice.Orleans.Tests.Classes;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>Changes profiles through the silos of all versions and sets, and compares each result with the acknowledged values.</summary>
internal sealed class ProfileLoad(NewsApplication news, int seed)
{
    private const int Grains = 8;

    private static readonly string[] OfProfile = ["Name", "FullName", "Fax", "Iban", "Points", "IsBlocked"];
    private static readonly string[] OfLine = ["Article", "Count", "Quantity", "Discount", "IsTaxed"];

    private readonly Random _random = new(seed);
    private readonly Dictionary<(int Grain, string Member), string> _acknowledged = [];

    // A call that has failed may take effect at any time.
    private readonly HashSet<(int Grain, string Member, string Value)> _unconfirmed = [];
    private int _latest = 1;
    private int _lastValue;

    public int Checks { get; private set; }

    /// <summary>Returns the next version of the classes, or any former one.</summary>
    public int DrawVersion(Random random)
    {
        bool rollsBack = _latest == VersionedSilos.Latest || (_latest > 1 && random.Next(3) == 0);
        return rollsBack ? random.Next(1, _latest) : ++_latest;
    }

    public async Task RunAsync(Task deployments)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!deployments.IsCompleted && await pace.WaitForNextTickAsync())
        {
            string path = _random.Next(2) == 0 ? Draw(OfProfile) : $"Lines/{_random.Next(3)}/{Draw(OfLine)}";
            string value = path.Contains("Is", StringComparison.Ordinal) ? $"{_random.Next(2) == 0}" : $"{++_lastValue}";
            await ChangeAsync(_random.Next(Grains), path, value);
        }
    }

    /// <summary>A renamed member has one name here.</summary>
    private static string MemberAt(string path) =>
        path.Replace("FullName", "Name", StringComparison.Ordinal).Replace("Quantity", "Count", StringComparison.Ordinal);

    private static string InitialOf(string member) =>
        member.EndsWith("IsTaxed", StringComparison.Ordinal) ? "True"
        : member == "IsBlocked" ? "False"
        : member.EndsWith("Points", StringComparison.Ordinal) || member.EndsWith("ount", StringComparison.Ordinal) ? "0"
        : "";

    private T Draw<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private async Task ChangeAsync(int grain, string path, string value)
    {
        Dictionary<string, string>? stored = null;

        // The silo may end at any time, and an activation in the other set may have changed the state.
        if (await Record.ExceptionAsync(async () => stored = await SetAsync(grain, path, value)) is not null)
        {
            _unconfirmed.Add((grain, MemberAt(path), value));
            return;
        }

        if (stored!.ContainsKey(path))
        {
            _acknowledged[(grain, MemberAt(path))] = value;
        }

        Assert.All(stored, shown => AssertIsAcknowledged(grain, MemberAt(shown.Key), shown.Value));
        Assert.All(_acknowledged.Keys.Where(key => key.Grain == grain && key.Member.EndsWith("Article", StringComparison.Ordinal)), key =>
            Assert.Contains(key.Member, stored.Keys)
        );
        Checks++;
    }

    private void AssertIsAcknowledged(int grain, string member, string value)
    {
        string expected = _acknowledged.GetValueOrDefault((grain, member), InitialOf(member));
        Assert.True(
            value == expected || _unconfirmed.Contains((grain, member, value)),
            $"{member} of {grain} is '{value}', not '{expected}'."
        );
    }

    private async Task<Dictionary<string, string>> SetAsync(int grain, string path, string value)
    {
        TestCluster set = Draw(news.Sets);
        SiloAddress silo = Draw(set.Silos).SiloAddress;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, silo);
        IGrainFactory grains = set.GetSiloServiceProvider(silo).GetRequiredService<IGrainFactory>();
        IProfileGrain profile = grains.GetGrain<IProfileGrain>(VersionedSilos.IdOf("ProfileGrain", $"{grain}"));
        return await profile.SetAsync(path, value).WaitAsync(TimeSpan.FromSeconds(15));
    }
}
