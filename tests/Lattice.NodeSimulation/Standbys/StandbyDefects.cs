using System.Text;
using Lattice.Archive.Targets;
using Lattice.Core.Storage;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>Defects that a run of standbys has to find. They are put around the product's code.</summary>
internal sealed class StandbyDefects(string? name)
{
    public static string[] Names => ["overlook-seal", "overwrite-seal", "skip-flush"];

    /// <summary>The nodes of a primary do not notice a seal.</summary>
    public IArchiveTarget OfPrimary(IArchiveTarget target) => name == "overlook-seal" ? new Defective(target, site: null) : target;

    /// <summary>A standby overlooks the seal of another one, and its command writes without the condition.</summary>
    public IArchiveTarget OfSite(IArchiveTarget target, string site) => name == "overwrite-seal" ? new Defective(target, site) : target;

    /// <summary>A standby reports a state that is not durable.</summary>
    public IStateEngine OfStandby(IStateEngine engine) => name == "skip-flush" ? new Unflushed(engine) : engine;

    /// <summary>Has only the seals of one site.</summary>
    private sealed class Defective(IArchiveTarget inner, string? site) : IArchiveTarget
    {
        public async Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation)
        {
            if (await inner.ReadAsync(name, cancellation) is { } present && IsHidden(present) && site is not null)
            {
                await inner.DeleteAsync(name, cancellation);
            }

            return await inner.CreateAsync(name, content, cancellation);
        }

        public async Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
            await inner.ReadAsync(name, cancellation) is { } content && !IsHidden(content) ? content : null;

        public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation)
        {
            List<string> names = [.. await inner.ListAsync(folder, cancellation)];
            if (folder == "timelines" && names is [.., var last] && await ReadAsync($"{folder}/{last}", cancellation) is null)
            {
                names.Remove(last);
            }

            return names;
        }

        public Task DeleteAsync(string name, CancellationToken cancellation) => inner.DeleteAsync(name, cancellation);

        public void Dispose() => inner.Dispose();

        private bool IsHidden(byte[] content) =>
            Encoding.Latin1.GetString(content) is var text
            && text.Contains("\"promotion\":{", StringComparison.Ordinal)
            && !text.Contains($"\"target\":\"{site}\"", StringComparison.Ordinal);
    }

    private sealed class Unflushed(IStateEngine inner) : IStateEngine
    {
        public StateBatch CreateBatch() => inner.CreateBatch();

        public void Write(StateBatch batch) => inner.Write(batch);

        public IStateSnapshot Snapshot() => inner.Snapshot();

        public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

        public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => inner.Cursor(from, to);

        public void Flush() { }

        public void Dispose() => inner.Dispose();
    }
}
