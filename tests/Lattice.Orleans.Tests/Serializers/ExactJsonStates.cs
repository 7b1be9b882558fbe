using System.Collections;
using System.Collections.ObjectModel;
using System.Runtime.Serialization;

namespace Lattice.Orleans.Tests.Serializers;

[GenerateSerializer, Alias("test.box`1")]
public sealed class Box<T>
{
    [Id(0)]
    public T? Value { get; set; }
}

[GenerateSerializer, Alias("test.audited")]
public abstract record Audited
{
    [Id(0)]
    public int Changes { get; init; }
}

[GenerateSerializer, Alias("test.full-name")]
public sealed record FullName(string Given, string Family) : Audited
{
    [Id(0)]
    public int Years { get; init; }

    public string Last => Family;
}

[GenerateSerializer, Alias("test.customer")]
public sealed class Customer
{
    [Id(0)]
    public bool IsActive { get; set; } = true;

    [Id(1)]
    public long Balance { get; private set; }

    [Id(2)]
    public List<string> Roles { get; set; } = ["trial"];

    public static Customer Paying() =>
        new()
        {
            IsActive = false,
            Balance = 100,
            Roles = ["paid"],
        };

    public override string ToString() => $"{IsActive} {Balance} {string.Join(',', Roles)}";
}

[GenerateSerializer, Alias("test.renamed-balance")]
public sealed class RenamedBalance
{
    [Id(1), Newtonsoft.Json.JsonProperty("Balance")]
    public long Credit { get; private set; }
}

/// <summary>Has parts that only its constructor can make.</summary>
[GenerateSerializer, Alias("test.wired")]
public sealed class Wired
{
    [NonSerialized]
    private readonly List<string> _notes = [];

    public Wired()
    {
        View = Lines.AsReadOnly();
        Lines.CollectionChanged += (_, _) => HasChanged = true;
    }

    [Id(0)]
    public ObservableCollection<string> Lines { get; } = [];

    [Id(1)]
    public HashSet<string> ByLength { get; } = new(EqualityComparer<string>.Create((a, b) => a!.Length == b!.Length, text => text.Length));

    [Id(2), Newtonsoft.Json.JsonIgnore]
    public string? Password { get; set; }

    [field: NonSerialized]
    public IReadOnlyList<string> View { get; }

    [field: NonSerialized]
    public bool HasChanged { get; private set; }

    public List<string> Notes => _notes;

    [OnDeserialized]
    internal void ForgetChanges(StreamingContext context) => HasChanged = false;
}

[GenerateSerializer, Alias("test.friend")]
public sealed class Friend
{
    [Id(0)]
    public HashSet<Friend> Friends { get; set; } = [];

    [Id(1)]
    public string Name { get; set; } = null!;

    public override bool Equals(object? obj) => Name == (obj as Friend)?.Name;

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);
}

[GenerateSerializer, Alias("test.ring")]
public sealed class Ring(int capacity) : IEnumerable<int>
{
    [Id(0)]
    private readonly int[] _items = new int[capacity];

    public IEnumerator<int> GetEnumerator() => ((IEnumerable<int>)_items).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
