using System.Collections.Concurrent;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Verifiers;

/// <summary>
/// Compares the replicas of a group on its leader while the group's verifier grain is unreachable. Orleans activates
/// a grain elsewhere only after membership has declared its node dead, which requires the membership table. The comparison itself
/// needs neither.
/// </summary>
internal sealed class FallbackVerifiers(IVerifiers hosted, IGroupHandlers handlers, TimeProvider time, ILogger<FallbackVerifiers> logger)
    : IDisposable
{
    private readonly ConcurrentDictionary<uint, GroupVerifier> _verifiers = new();

    /// <summary>Compares the replicas of a group. Concurrent calls must be for different groups.</summary>
    public Task<VerifierReport> CompareAsync(uint group) => _verifiers.GetOrAdd(group, Create).CompareIfDueAsync();

    /// <summary>
    /// Disposes the fallback when the grain responds again. The grain reads the incidents found here from the storage, or detects
    /// them again.
    /// </summary>
    public void Dismiss(uint group)
    {
        if (_verifiers.TryRemove(group, out GroupVerifier? verifier))
        {
            verifier.Dispose();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (uint group in _verifiers.Keys)
        {
            Dismiss(group);
        }
    }

    private GroupVerifier Create(uint group) => new(group, handlers.Of(group), hosted.OpenStore(group), time, logger);
}
