using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;

namespace Lattice.Embedded.Security;

/// <summary>A tokens file whose changes are noticed within a second.</summary>
internal sealed class WatchedTokenFile(TokenFile file, TimeProvider time) : ITokenFile
{
    private readonly WatchedFiles _watched = new(time, TimeSpan.FromSeconds(1), file.Path);

    public string Path => file.Path;

    public bool Exists => File.Exists(file.Path);

    public bool HasChanged() => _watched.HaveChanged();

    public IReadOnlyList<TokenRecord> Read() => file.Read();
}
