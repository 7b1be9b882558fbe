using Lattice.Core.Storage;

namespace Lattice.Core.Tests.Verification;

public sealed class RocksDbStateCheckTests : StateCheckSpecification, IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly RocksDbEngine _engine;

    public RocksDbStateCheckTests() => _engine = RocksDbEngine.Open(_folder.Path, new RocksDbOptions());

    protected override IStateEngine Engine => _engine;

    public void Dispose()
    {
        _engine.Dispose();
        _folder.Dispose();
    }
}
