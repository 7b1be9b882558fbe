using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Silos with the packages of the last release run beside new ones.</summary>
[Full(Part.Deployments)]
public sealed class FormerPackagesTests : IDisposable
{
    private const string Orleans = "10.4.2";

    private readonly PackageUser _user = new();
    private readonly TestCluster _cluster = new(nodes: 1, shards: 1);

    public void Dispose()
    {
        _cluster.Dispose();
        _user.Dispose();
    }

    [Fact]
    public async Task An_application_starts_unchanged_or_is_told_its_line_and_the_former_silos_read_the_new_states()
    {
        string released = VersionedSilo.Build(_user, Orleans, "FIRST_VERSION", release: "0.6.0");
        string unchanged = VersionedSilo.Build(_user, Orleans, "FIRST_VERSION");
        string changed = VersionedSilo.Build(_user, Orleans, "SECOND_VERSION");
        _cluster.StartAll();
        _cluster.WaitUntilHealthy();
        using var former = new VersionedSilo(released, _cluster.GatewayOf(1));
        await former.CallAsync("contact/ada");
        await former.CallAsync("change/1?number=1&email=a");

        using (var undeclared = new VersionedSilo(changed, _cluster.GatewayOf(1), "--Undeclared=true"))
        {
            const string Line = """c => c.Replaced("Name", by: "FullName").Replaced("Fax", by: "Iban")""";
            await Eventually.HoldsAsync(
                () => undeclared.Output.Contains(Line, StringComparison.Ordinal),
                VersionedSilo.Timeout,
                "a refusal"
            );
            Assert.Null(await undeclared.TryAsync("orleans"));
        }

        using var first = new VersionedSilo(unchanged, _cluster.GatewayOf(1));
        await first.CallAsync("change/2?number=2&email=b");
        using var second = new VersionedSilo(changed, _cluster.GatewayOf(1));
        await second.CallAsync("contact/ada");
        await second.CallAsync("contact/bob");
        await first.CallAsync("contact/ada");

        Assert.Equal("Contact { FullName = 121, Iban = GB33, IsAdmin = False }", await second.CallAsync("contact/ada/stored"));
        Assert.Equal("Contact { Name = 121, Fax = 555-0100, IsTrial = True }", await former.CallAsync("contact/ada/stored"));
        Assert.Equal("Contact { Name = 2, Fax = , IsTrial = False }", await former.CallAsync("contact/bob/stored"));
        foreach (VersionedSilo silo in (VersionedSilo[])[former, first, second])
        {
            await Eventually.HoldsAsync(
                () => silo.ReadAsync<AuditedMember[]>("members"),
                members => members is [{ Journal: [1, ..] }, { Journal: [2, ..] }],
                VersionedSilo.Timeout,
                "each version reads the states and journals of the others"
            );
        }
    }

    private sealed record AuditedMember(int[] Journal);
}
