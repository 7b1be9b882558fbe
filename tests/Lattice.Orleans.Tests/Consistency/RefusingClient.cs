using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Tests.Consistency;

/// <summary>Refuses the requests for some keys, as a cluster does if the token lacks their grant.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class RefusingClient : DispatchProxy
{
    public const string Reason = "No grant covers the key.";

    private int _refusals;

    public InMemoryLatticeClient Real { get; } = new();

    public ILatticeClient Client => (ILatticeClient)this;

    /// <summary>A part of the refused keys; null refuses none.</summary>
    public string? Refused { get; set; }

    public bool AllowsReads { get; set; }

    public int Refusals => Volatile.Read(ref _refusals);

    public static RefusingClient Create() => (RefusingClient)Create<ILatticeClient, RefusingClient>();

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        bool isRead = targetMethod!.Name is nameof(ILatticeClient.GetAsync) or nameof(ILatticeClient.ScanAsync);
        if (Refused is { } part && !(isRead && AllowsReads) && KeysOf(args).Any(key => key.Contains(part, StringComparison.Ordinal)))
        {
            Interlocked.Increment(ref _refusals);
            throw new LatticeAccessException(AccessRefusal.OutsideGrant, Reason);
        }

        return targetMethod.Invoke(Real, BindingFlags.DoNotWrapExceptions, null, args, null);
    }

    private static IEnumerable<string> KeysOf(object?[]? args) =>
        args switch
        {
            [Command command, ..] => command.Operations.Select(operation => Encoding.UTF8.GetString(operation.Key.Span)),
            [ReadOnlyMemory<byte> key, ..] => [Encoding.UTF8.GetString(key.Span)],
            _ => [],
        };
}
