using Orleans.Concurrency;
using Orleans.Streams;

namespace Lattice.Orleans.Tests.Consistency;

[GenerateSerializer, Alias("test.member")]
public sealed class Member
{
    [Id(0)]
    public string? Email { get; set; }

    /// <summary>Each change has an event with its number.</summary>
    [Id(1)]
    public List<int> Changes { get; set; } = [];
}

[Alias("test.member-grain")]
public interface IMemberGrain : IGrainWithStringKey
{
    [Alias("change")]
    Task ChangeAsync(int change, string? email = null, bool writes = true, int events = 1);

    /// <summary>Reads the state again after the write is rejected.</summary>
    [Alias("change-and-recover")]
    Task ChangeAndRecoverAsync(int change, string email);

    [Alias("read")]
    Task ReadAsync();

    [Alias("clear")]
    Task ClearAsync(bool repeats);

    [Alias("address")]
    Task<GrainAddress> GetAddressAsync();
}

/// <summary>Handles no failures, like most grains.</summary>
[Reentrant]
internal sealed class MemberGrain([PersistentState("member", "members")] IPersistentState<Member> member, StateOutbox<Member> outbox)
    : Grain,
        IMemberGrain
{
    public Task ChangeAsync(int change, string? email = null, bool writes = true, int events = 1)
    {
        member.State.Email = email;
        member.State.Changes.Add(change);
        for (int i = 0; i < events; i++)
        {
            outbox.Publish(this.GetStreamProvider("events").GetStream<int>("members", this.GetPrimaryKeyString()), change);
        }

        return writes ? member.WriteStateAsync() : Task.CompletedTask;
    }

    public async Task ChangeAndRecoverAsync(int change, string email)
    {
        await Assert.ThrowsAsync<OrleansException>(() => ChangeAsync(change, email));
        await member.ReadStateAsync();
    }

    public Task ReadAsync() => member.ReadStateAsync();

    public async Task ClearAsync(bool repeats)
    {
        try
        {
            await member.ClearStateAsync();
        }
        catch (OrleansException) when (repeats)
        {
            await member.ClearStateAsync();
        }
    }

    public Task<GrainAddress> GetAddressAsync() => Task.FromResult(GrainContext.Address);
}
