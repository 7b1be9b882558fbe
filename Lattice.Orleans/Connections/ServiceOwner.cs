using Lattice.Client;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Connections;

/// <summary>An application with a default service id, as <see cref="Layout.Owner"/> names it.</summary>
internal sealed record ApplicationName(string Program, string Cluster)
{
    private const string Separator = "' with the ClusterId '";

    public static ApplicationName Parse(string owner) =>
        owner[1..^1].Split(Separator) is [var program, var cluster] ? new(program, cluster) : new(owner, "");

    public override string ToString() => $"'{Program}{Separator}{Cluster}'";
}

/// <summary>
/// Keeps a second application away from the data of the first, if neither has set a service id. Nothing but their names and cluster ids
/// can tell them apart.
/// </summary>
internal sealed class ServiceOwner(IOptions<ClusterOptions> cluster, IEnumerable<ApplicationName> declared, IServiceProvider services)
{
    // UseLocalhostClustering sets it.
    private const string DevelopmentServiceId = "dev";

    private readonly ApplicationName _self = new(services.GetService<IHostEnvironment>()?.ApplicationName ?? "", cluster.Value.ClusterId);

    public string Service => cluster.Value.ServiceId;

    /// <summary>Whether the service id is one that several applications may have.</summary>
    public bool IsNeeded => Service is ClusterOptions.DefaultServiceId or DevelopmentServiceId;

    /// <summary>Makes this application the owner, unless there is one.</summary>
    /// <exception cref="OrleansConfigurationException">Another application is.</exception>
    public async Task RequireAsync(ILatticeClient lattice)
    {
        Layout stored = await new LayoutRecords(lattice, Service)
            .UpdateAsync(layout => layout.Owner is null ? layout with { Owner = _self.ToString() } : layout, CancellationToken.None)
            .ConfigureAwait(false);
        if (FindConflict(stored) is { } conflict)
        {
            throw new OrleansConfigurationException(conflict);
        }
    }

    /// <summary>Returns why this application must not use the data; null if it may.</summary>
    public string? FindConflict(Layout stored)
    {
        ApplicationName owner = stored.Owner is null ? _self : ApplicationName.Parse(stored.Owner);
        if (owner == _self || declared.Contains(owner))
        {
            return null;
        }

        return $"The data with the default ServiceId '{Service}' belongs to {owner}, and this is {_self}. Nothing was changed. "
            + "If this is another application, give it data of its own: "
            + $"silo.Configure<ClusterOptions>(o => o.ServiceId = \"{_self.Program}\"); "
            + "If it is the same one with another name or ClusterId, this line keeps its data: "
            + $"silo.UseLatticeDataOf(\"{owner.Program}\", clusterId: \"{owner.Cluster}\");";
    }
}
