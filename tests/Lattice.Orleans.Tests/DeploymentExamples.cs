using Microsoft.Extensions.Hosting;

namespace Lattice.Orleans.Tests;

/// <summary>The code of the page on deployments, for <see cref="ManualExamples"/>.</summary>
internal static class DeploymentExamples
{
    public static void Declare(ISiloBuilder silo)
    {
        silo.ConfigureLatticeClass<Contact>(c => c.Renamed("Name", to: "FullName").Replaced("Fax", by: "Iban"));
        silo.ConfigureLatticeClass<Invoice>(c => c.Convert("Total", (int cents) => cents / 100m))
            .ConfigureLatticeClass<Author>(c => c.ConvertFrom((FormerAuthor former) => Author.Parse(former.Name)));
        silo.UseLatticeDataOf("Shop", clusterId: "blue");
    }

    public static async Task<int> CheckAsync(IHost app, string[] args)
    {
        if (args is ["check"])
        {
            StateReport report = await app.Services.CheckLatticeStatesAsync();
            Console.WriteLine(report);
            return report.IsExact ? 0 : 1;
        }

        return 0;
    }

    private sealed record Contact(string FullName, string Iban);

    private sealed record Invoice(decimal Total);

    private sealed record FormerAuthor(string Name);

    private sealed record Author(string[] Names)
    {
        public static Author Parse(string name) => new(name.Split(' '));
    }
}
