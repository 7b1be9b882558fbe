using Lattice.Aspire.Hosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Lattice cluster whose nodes run as processes on the AppHost's machine.</summary>
/// <param name="name">Name of the resource, of its connection string and of the cluster.</param>
public sealed class LatticeResource(string name) : Resource(name), IResourceWithConnectionString
{
    private readonly List<LatticeNodeResource> _nodes = [];

    /// <summary>The nodes, in the order of their ids.</summary>
    public IReadOnlyList<LatticeNodeResource> Nodes => _nodes;

    /// <summary>The connection string: <c>HOST:PORT</c> of each node's gateway, separated by commas.</summary>
    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            var gateways = new ReferenceExpressionBuilder();
            foreach (LatticeNodeResource node in _nodes)
            {
                gateways.AppendLiteral(gateways.IsEmpty ? "" : ",");
                gateways.Append($"{node.Gateway.Property(EndpointProperty.HostAndPort)}");
            }

            return gateways.Build();
        }
    }

    internal ClusterFolder Folder { get; set; } = ClusterFolder.Temporary(name);

    internal LatticeExecutable Executable { get; set; } = LatticeExecutable.OnPath;

    /// <summary>Settings of all nodes by <c>SECTION.KEY</c>.</summary>
    internal Dictionary<string, object> Settings { get; } = new(StringComparer.Ordinal) { ["cluster.name"] = name };

    internal List<ExecutableResource> Mirrors { get; } = [];

    internal void Add(LatticeNodeResource node) => _nodes.Add(node);

    internal void Remove(LatticeNodeResource node) => _nodes.Remove(node);
}
