using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>The values that one provider stores for the grains of one type: states of one name, or the events of their journals.</summary>
/// <param name="Folder">One of the <see cref="Folders"/>.</param>
/// <param name="State">Name of the states.</param>
/// <param name="Grain">The grain type.</param>
/// <param name="Stored">The type of each value.</param>
/// <param name="Options">The options of the provider.</param>
internal sealed record StoredKind(string Folder, string State, GrainType Grain, Type Stored, LatticeProviderOptions Options)
{
    /// <summary>Whether the provider has the default serializer. Only that one follows the versions of classes.</summary>
    public required bool IsExact { get; init; }

    /// <summary>The application's type within <see cref="Stored"/>.</summary>
    public Type Declared => Folder == Folders.Journals ? Stored.GenericTypeArguments[0] : OrleansData.StateIn(Stored);

    /// <summary>Whether the record with a key has a value of the application, instead of a header, a head or a snapshot.</summary>
    public static bool IsValue(string folder, string key)
    {
        string[] names = key[(key.LastIndexOf("}/", StringComparison.Ordinal) + 2)..].Split('/');
        return folder switch
        {
            Folders.Journals => names is [_, "events", _],
            Folders.Transactions => names is [var number] && long.TryParse(number, provider: null, out _),
            _ => true,
        };
    }

    /// <summary>The beginning of the keys, unless a hash stands for a long one.</summary>
    public byte[] PrefixIn(string service) =>
        [
            .. RecordKey.Prefix(service, Folder),
            .. Folder == Folders.States ? ""u8 : "{"u8,
            .. RecordKey.Prefix(State),
            .. Encoding.UTF8.GetBytes($"{Grain}/"),
        ];

    public override string ToString() => $"{Folder}/{State}/{Grain}";
}
