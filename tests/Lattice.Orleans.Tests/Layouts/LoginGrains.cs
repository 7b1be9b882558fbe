using Orleans.Metadata;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Layouts;

[GenerateSerializer, Alias("test.user")]
public sealed class User
{
    [Id(0)]
    public string? Login { get; set; }
}

/// <summary><see cref="User"/> after its class was renamed.</summary>
[GenerateSerializer, Alias("test.person")]
public sealed class Person
{
    [Id(0)]
    public string? Login { get; set; }
}

[Alias("test.login-grain")]
public interface ILoginGrain : IGrainWithStringKey
{
    /// <summary>Returns the type of the storage's exception; null if the login is stored.</summary>
    [Alias("take")]
    Task<string?> TakeAsync(string login);
}

/// <summary>How a version of the application declares its unique index of logins.</summary>
/// <param name="Name">Name of the index; null: it has none.</param>
/// <param name="IgnoresCase">Whether it has the second of two functions.</param>
/// <param name="IsClassRenamed">Whether the states are <see cref="Person"/>s.</param>
internal sealed record LoginIndex(string? Name, bool IgnoresCase = false, bool IsClassRenamed = false)
{
    public static GrainId IdOf(string key) => GrainId.Create(LoginGrainType.Name, key);

    public Type UnusedGrain => IsClassRenamed ? typeof(UserGrain) : typeof(PersonGrain);

    public void AddTo(LatticeGrainStorageOptions options)
    {
        options.GrainStorageSerializer = new PlainJson();
        _ = (Name, IgnoresCase, IsClassRenamed) switch
        {
            (null, _, _) => options,
            (_, false, false) => options.Index<User>(Name, user => user.Login, unique: true),
            (_, true, false) => options.Index<User>(Name, user => user.Login?.ToUpperInvariant(), unique: true),
            (_, false, true) => options.Index<Person>(Name, user => user.Login, unique: true),
            (_, true, true) => options.Index<Person>(Name, user => user.Login?.ToUpperInvariant(), unique: true),
        };
    }

    public async Task<string[]> FindAsync(LatticeGrainStates states, string login)
    {
        string value = IgnoresCase ? login.ToUpperInvariant() : login;
        IAsyncEnumerable<GrainId> found = IsClassRenamed
            ? states.FindAsync<Person>(Name!, value).Select(state => state.Grain)
            : states.FindAsync<User>(Name!, value).Select(state => state.Grain);
        return await found.Select(grain => grain.Key.ToString()).ToArrayAsync();
    }
}

/// <summary>Stores no names of classes. After a real rename, the former class would not exist any more.</summary>
internal sealed class PlainJson : IGrainStorageSerializer
{
    public BinaryData Serialize<T>(T? input) => BinaryData.FromObjectAsJson(input);

    public T Deserialize<T>(BinaryData input) => input.ToObjectFromJson<T>()!;
}

/// <summary>Gives both classes one grain type, as if they were two versions of one class. A silo has only one of them.</summary>
internal sealed class LoginGrainType : IGrainTypeProvider
{
    public const string Name = "login";

    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        grainType = GrainType.Create(Name);
        return type.IsAssignableTo(typeof(ILoginGrain));
    }
}

internal abstract class LoginGrain<TState>(IPersistentState<TState> stored) : Grain
{
    protected async Task<string?> WriteAsync(Action<TState> change)
    {
        change(stored.State);
        if (await Record.ExceptionAsync(() => stored.WriteStateAsync()) is not { } failure)
        {
            return null;
        }

        await stored.ReadStateAsync();
        return failure.GetBaseException().GetType().Name;
    }
}

internal sealed class UserGrain([PersistentState("login")] IPersistentState<User> user) : LoginGrain<User>(user), ILoginGrain
{
    public Task<string?> TakeAsync(string login) => WriteAsync(state => state.Login = login);
}

internal sealed class PersonGrain([PersistentState("login")] IPersistentState<Person> user) : LoginGrain<Person>(user), ILoginGrain
{
    public Task<string?> TakeAsync(string login) => WriteAsync(state => state.Login = login);
}
