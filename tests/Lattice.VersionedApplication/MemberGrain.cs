using Lattice.Orleans;
using Orleans.Concurrency;
using Orleans.Streams;

namespace Lattice.VersionedApplication;

[GenerateSerializer, Alias("member")]
public sealed class Member
{
    public static readonly GrainIndex<Member, string> ByEmail = new("email", member => member.Email) { IsUnique = true };

    [Id(0)]
    public string? Email { get; set; }

    [Id(1)]
    public List<int> Changes { get; set; } = [];
}

[GenerateSerializer, Alias("changed")]
public record Changed(int Number);

[Alias("member-grain")]
public interface IMemberGrain : IGrainWithStringKey
{
    /// <summary>Stores the number of a change together with its event.</summary>
    [Alias("change")]
    Task ChangeAsync(int number, string email);
}

[Reentrant]
internal sealed class MemberGrain([PersistentState("member")] IPersistentState<Member> member, StateOutbox<Member> outbox)
    : Grain,
        IMemberGrain
{
    public Task ChangeAsync(int number, string email)
    {
        member.State.Email = email;
        member.State.Changes.Add(number);
        outbox.Publish(this.GetStreamProvider("events").GetStream<Changed>("audit", this.GetPrimaryKeyString()), Release.EventOf(number));
        return member.WriteStateAsync();
    }
}
