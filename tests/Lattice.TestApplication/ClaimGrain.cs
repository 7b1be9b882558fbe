using Lattice.Client;
using Lattice.Orleans;
using Orleans.Streams;

namespace Lattice.TestApplication;

/// <param name="Code">Has a unique index.</param>
/// <param name="Numbers">Each was published with a write. Their count has an index.</param>
[GenerateSerializer]
[Alias("test.claim")]
public sealed record Claim(string Code, IReadOnlyList<long> Numbers);

[Alias("test.claim-grain")]
public interface IClaimGrain : IGrainWithIntegerKey
{
    /// <summary>Takes a code, and publishes the number with that. Returns false if another grain has the code.</summary>
    [Alias("take")]
    Task<bool> TakeAsync(string code, long number, long stream);

    /// <summary>Returns the states of all grains, from an index; null: from a scan.</summary>
    [Alias("all")]
    Task<Dictionary<long, Claim>> AllAsync(string? index);

    /// <summary>Returns the status of an index, and the result of its check.</summary>
    [Alias("check")]
    Task<string> CheckAsync(string index);
}

internal sealed class ClaimGrain(
    [PersistentState("claim")] IPersistentState<Claim> claim,
    StateOutbox<Claim> outbox,
    LatticeGrainStates states
) : Grain, IClaimGrain
{
    public async Task<bool> TakeAsync(string code, long number, long stream)
    {
        List<long> numbers = claim.RecordExists ? [.. claim.State.Numbers] : [];
        if (numbers.Contains(number))
        {
            return true;
        }

        numbers.Add(number);
        claim.State = new Claim(code, numbers);
        outbox.Publish(this.GetStreamProvider(TestApplication.Streams).GetStream<long>(TestApplication.Streams, stream), number);
        while (true)
        {
            try
            {
                await claim.WriteStateAsync();
                return true;
            }
            catch (OrleansException e) when (e.InnerException is UniqueIndexException)
            {
                DeactivateOnIdle();
                return false;
            }
            catch (OrleansException e) when (e.InnerException is LatticeException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50));
            }
        }
    }

    public async Task<Dictionary<long, Claim>> AllAsync(string? index) =>
        await (index is null ? states.ListAsync<Claim>() : states.FindRangeAsync<Claim>(index)).ToDictionaryAsync(
            found => found.Grain.GetIntegerKey(),
            found => found.State
        );

    public async Task<string> CheckAsync(string index) =>
        $"{await states.GetIndexStatusAsync<Claim>(index)} {await states.CheckIndexAsync<Claim>(index)}";
}
