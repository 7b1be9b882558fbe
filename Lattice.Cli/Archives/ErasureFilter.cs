using Lattice.Client.Core.Erasures;

namespace Lattice.Cli.Archives;

/// <summary>Hides what a grain had before its erasure. A new customer may have got the same id since.</summary>
internal sealed class ErasureFilter(IEnumerable<Erasure> erasures)
{
    private readonly Erasure[] _all = [.. erasures.OrderBy(erasure => erasure.AtMs)];
    private (int Passed, ErasedData Erased)? _last;

    /// <summary>Returns what was erased after a time.</summary>
    public ErasedData After(ulong writtenMs)
    {
        int passed = _last?.Passed ?? 0;
        bool isSame = (passed == 0 || !_all[passed - 1].Covers(writtenMs)) && (passed == _all.Length || _all[passed].Covers(writtenMs));
        if (_last is null || !isSame)
        {
            passed = _all.Count(erasure => !erasure.Covers(writtenMs));
            _last = (passed, new ErasedData(_all[passed..].Select(erasure => erasure.Hash)));
        }

        return _last.Value.Erased;
    }
}
