using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Indexes;

/// <summary>Answers <c>lattice grains find</c> and <c>lattice grains check-index</c>.</summary>
internal abstract class IndexQuery
{
    public static IndexQuery Of(IndexMonitor monitor) =>
        (IndexQuery)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(monitor.Index.Definition.State), monitor)!;

    public abstract Task<SiloAnswer> RunAsync(IndexRequest request, CancellationToken cancellation);

    private sealed class Typed<TState>(IndexMonitor monitor) : IndexQuery
    {
        public override async Task<SiloAnswer> RunAsync(IndexRequest request, CancellationToken cancellation)
        {
            if (request.Value is null)
            {
                IndexCheck check = await monitor.CheckAsync(cancellation).ConfigureAwait(false);
                return new SiloAnswer(Check: new IndexCheckReport(check.States, check.Missing, check.Stale, check.Duplicates));
            }

            byte[] value = IndexEncoding.Parse(monitor.Index.Definition.ValueTypes, request.Value);
            string[] grains = await new IndexReader<TState>(monitor) { IsOneValue = true }
                .ReadAsync(monitor.Index.EntriesOf(value), cancellation)
                .Take(request.Limit)
                .Select(found => found.State.Grain.ToString())
                .ToArrayAsync(cancellation)
                .ConfigureAwait(false);
            return new SiloAnswer(Grains: grains);
        }
    }
}
