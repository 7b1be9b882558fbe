using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lattice.AspNetCore;

/// <summary>
/// Keeps two applications from accepting each other's cookies by accident. Without <c>SetApplicationName</c>, data protection tells them
/// apart only by their folders, and that is <c>/app</c> in most containers. So the first application claims its folder in the key ring.
/// </summary>
internal sealed class KeyRingOwner(IServiceProvider services) : IHostedLifecycleService
{
    // The claim is XML, because every reader of the ring parses all its records.
    private static readonly XName Element = "latticeOwner";

    private string? _conflict;

    public static bool IsClaim(XElement element) => element.Name == Element;

    /// <exception cref="InvalidOperationException">Another application has the same keys and the same folder.</exception>
    public async Task RequireOwnAsync(ILatticeClient ring)
    {
        if (
            HasChosenName()
            || services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator is not { } folder
        )
        {
            return;
        }

        string self = ApplicationName.Of(services);
        string key = $"owner-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(folder)))}";
        LatticeRecord? claim = await ring.GetAsync(key).ConfigureAwait(false) ?? await ClaimAsync(ring, key, self).ConfigureAwait(false);
        if (claim is not null && XElement.Parse(claim.Text).Value is var owner && owner != self)
        {
            _conflict =
                $"The applications '{self}' and '{owner}' have the same data protection keys and the same folder, so each would accept the "
                + $"other's cookies. Add .SetApplicationName(\"{self}\") to AddLatticeDataProtection. If this application was "
                + "only renamed, "
                + $"add .SetApplicationName(@\"{folder}\") instead, which keeps its protected data readable.";
            throw new InvalidOperationException(_conflict);
        }
    }

    /// <summary>ASP.NET Core has read the ring by now, and only logs a failure.</summary>
    public Task StartedAsync(CancellationToken cancellationToken) =>
        _conflict is null ? Task.CompletedTask : throw new InvalidOperationException(_conflict);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the claim of an application that was faster; null if there is none.</summary>
    private static async Task<LatticeRecord?> ClaimAsync(ILatticeClient ring, string key, string self)
    {
        try
        {
            CompareAndSetResult result = await ring.CompareAndSetAsync(key, Expected.Absent, $"{new XElement(Element, self)}")
                .ConfigureAwait(false);
            return result.Succeeded ? null : result.Present;
        }
        catch (LatticeException e) when (e is LatticeAccessException or LatticeQuotaException or LatticeDiskFullException)
        {
            // An application that cannot write still reads the keys.
            return null;
        }
    }

    /// <summary>
    /// The chosen name may equal the folder, so only the configuration shows it. ASP.NET Core's default has a class of its own.
    /// </summary>
    private bool HasChosenName()
    {
        var chosen = new DataProtectionOptions();
        foreach (IConfigureOptions<DataProtectionOptions> step in services.GetServices<IConfigureOptions<DataProtectionOptions>>())
        {
            if (step.GetType().Assembly != typeof(DataProtectionOptions).Assembly)
            {
                step.Configure(chosen);
            }
        }

        return chosen.ApplicationDiscriminator is not null;
    }
}
