using System.Collections;
using System.Globalization;
using System.Reflection;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>Has a profile in the version of its silo. A path names a member, as in <c>Lines/0/Count</c>.</summary>
[Alias("test.profile")]
public interface IProfileGrain : IGrainWithStringKey
{
    /// <summary>Returns the result of <see cref="ReadAsync"/> after the write.</summary>
    [Alias("set")]
    Task<Dictionary<string, string>> SetAsync(string path, string value);

    /// <summary>Returns the values of all members of this version, by their paths.</summary>
    [Alias("read")]
    Task<Dictionary<string, string>> ReadAsync();
}

[Alias("test.profile-wallet")]
public interface IWalletGrain : IGrainWithStringKey
{
    [Alias("set"), Transaction(TransactionOption.Create)]
    Task SetAsync(string path, string value);

    [Alias("read"), Transaction(TransactionOption.Create)]
    Task<Dictionary<string, string>> ReadAsync();
}

[GenerateSerializer, Alias("test.profile-change")]
public sealed record ProfileChange(string Path, string Value);

/// <summary>Changes and shows a profile of any version.</summary>
internal static class Profiles
{
    /// <summary>Does nothing if this version lacks the member. A list grows as needed.</summary>
    public static void Set(object profile, string path, string value)
    {
        string[] steps = path.Split('/');
        object owner = profile;
        if (steps is [var list, var position, _])
        {
            var lines = (IList)profile.GetType().GetProperty(list)!.GetValue(profile)!;
            int index = int.Parse(position, CultureInfo.InvariantCulture);
            while (lines.Count <= index)
            {
                lines.Add(Activator.CreateInstance(lines.GetType().GenericTypeArguments[0]));
            }

            owner = lines[index]!;
        }

        PropertyInfo? member = owner.GetType().GetProperty(steps[^1]);
        member?.SetValue(owner, Convert.ChangeType(value, member.PropertyType, CultureInfo.InvariantCulture));
    }

    public static Dictionary<string, string> Show(object profile) => Show(profile, prefix: "").ToDictionary();

    private static IEnumerable<KeyValuePair<string, string>> Show(object owner, string prefix) =>
        owner
            .GetType()
            .GetProperties()
            .SelectMany(member =>
                member.GetValue(owner) switch
                {
                    IList lines => lines.Cast<object>().SelectMany((line, index) => Show(line, $"{member.Name}/{index}/")),
                    IConvertible value => [KeyValuePair.Create(prefix + member.Name, value.ToString(CultureInfo.InvariantCulture))],
                    null when member.PropertyType == typeof(string) => [KeyValuePair.Create(prefix + member.Name, "")],
                    _ => [],
                }
            );
}

internal abstract class StoredProfile<TProfile>(IPersistentState<TProfile> profile) : Grain, IProfileGrain
    where TProfile : class
{
    public async Task<Dictionary<string, string>> SetAsync(string path, string value)
    {
        Profiles.Set(profile.State, path, value);
        try
        {
            await profile.WriteStateAsync();
            return Profiles.Show(profile.State);
        }
        catch
        {
            DeactivateOnIdle();
            throw;
        }
    }

    public Task<Dictionary<string, string>> ReadAsync() => Task.FromResult(Profiles.Show(profile.State));
}

internal abstract class TransactionalProfile<TProfile>(ITransactionalState<TProfile> profile) : Grain, IWalletGrain
    where TProfile : class, new()
{
    public Task SetAsync(string path, string value) => profile.PerformUpdate(state => Profiles.Set(state, path, value));

    public Task<Dictionary<string, string>> ReadAsync() => profile.PerformRead(Profiles.Show);
}

[LogConsistencyProvider(ProviderName = VersionedSilos.Storage), StorageProvider(ProviderName = VersionedSilos.Storage)]
internal abstract class JournaledProfile<TProfile> : JournaledGrain<TProfile, ProfileChange>, IProfileGrain
    where TProfile : class, new()
{
    public async Task<Dictionary<string, string>> SetAsync(string path, string value)
    {
        RaiseEvent(new ProfileChange(path, value));
        await ConfirmEvents();
        return Profiles.Show(State);
    }

    public async Task<Dictionary<string, string>> ReadAsync()
    {
        await RefreshNow();
        return Profiles.Show(State);
    }

    protected override void TransitionState(TProfile state, ProfileChange @event) => Profiles.Set(state, @event.Path, @event.Value);
}
