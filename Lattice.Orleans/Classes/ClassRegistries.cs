namespace Lattice.Orleans.Classes;

/// <summary>Has one <see cref="ClassRegistry"/> for each cluster in which the silo's providers store states.</summary>
internal sealed class ClassRegistries(IServiceProvider services) : IDisposable
{
    private readonly List<ClassRegistry> _all = [];
    private readonly Lock _gate = new();

    public ClassRegistry Of(LatticeProviderOptions options)
    {
        lock (_gate)
        {
            if (_all.Find(registry => registry.IsFor(options)) is not { } found)
            {
                _all.Add(found = new ClassRegistry(options, services));
            }

            return found;
        }
    }

    public void Dispose() => _all.ForEach(registry => registry.Dispose());
}
