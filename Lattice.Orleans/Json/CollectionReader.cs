using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>Reads one collection. It has the stored items and the stored comparer, whatever its initial value had.</summary>
internal sealed class CollectionReader(ExactReader reader, CollectionShape shape, Position position, string? path)
{
    private readonly Position _items = shape.ItemsAt(position);

    public object Read(JsonElement json, Metadata metadata, Initial initial)
    {
        JsonElement? members =
            ExactNotes.Find(reader.Objects.Notes.Members, path) is { } noted && shape.Members is not null
                ? JsonElement.Parse(noted, ExactJson.Limits)
                : null;
        if (members is not null && shape.HasItemsInMembers)
        {
            return ReaderOf(members.Value).Read(metadata.Id, initial);
        }

        object collection =
            shape.Type.IsArray && shape.Type.GetArrayRank() > 1 ? ReadGrid(ItemsOf(json)) : ReadItems(json, metadata, initial);
        if (members is not null)
        {
            ReaderOf(members.Value).SetMembers(new Initial(collection, Twin: null));
        }

        if (shape.Contract.OnDeserializedCallbacks is { Count: > 0 } callbacks)
        {
            reader.Objects.RunInOrder(() => ObjectShape.Notify(callbacks, collection));
        }

        return collection;
    }

    private static JsonElement ItemsOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Array ? json : json.GetProperty(Metadata.ItemsName);

    private ObjectReader ReaderOf(JsonElement members) => new(reader, shape.Members!, reader.Match(members, shape.Members!), path);

    private object ReadItems(JsonElement json, Metadata metadata, Initial initial)
    {
        object? initialComparer = initial.Value is null ? null : Comparers.Of(initial.Value);
        object? comparer = Comparers.Create(ExactNotes.Find(reader.Objects.Notes.Comparers, path), initialComparer);
        bool isReused = shape.IsFillable && Equals(comparer, initialComparer) && reader.Objects.TryReuse(initial, shape.Type);
        if (!isReused && !shape.Factory.CanCreateEmpty)
        {
            return shape.Factory.Create(ReadContent(json, metadata), comparer);
        }

        object collection = isReused ? initial.Value! : shape.Factory.CreateEmpty(comparer);
        reader.Objects.Begin(metadata.Id, collection);
        ObjectShape.Notify(shape.Contract.OnDeserializingCallbacks, collection);
        List<object?> items = ReadContent(json, metadata);
        if (reader.Objects.HasCycle && ComparesObjects(collection))
        {
            reader.Objects.Postpone(() => Fill(collection, items, metadata));
        }
        else
        {
            Fill(collection, items, metadata);
        }

        reader.Objects.Finish(collection);
        return collection;
    }

    /// <summary>Another version may have stored a list where this one has a set.</summary>
    private void Fill(object collection, List<object?> items, Metadata metadata)
    {
        int count = shape.Factory.Fill(collection, items);
        if (count < items.Count && metadata.Type is { } stored && reader.Shapes.Names.Resolve(stored) is { } type && type != shape.Type)
        {
            throw new InvalidOperationException(
                $"A {TypeNames.InCode(type)} with repeated items is stored where the state now has a {TypeNames.InCode(shape.Type)}. Run "
                    + "the version that has written it, or add a conversion of that member with ConfigureLatticeClass."
            );
        }
    }

    /// <summary>A set or dictionary may hash or sort by members that an object within a cycle does not have yet.</summary>
    private bool ComparesObjects(object collection) =>
        (shape.Keys is not null || collection is not IList) && reader.Shapes.Of((shape.Keys?.Position ?? _items).Type) is not ValueShape;

    private List<object?> ReadContent(JsonElement json, Metadata metadata)
    {
        if (shape.Keys is not { } keys)
        {
            return ReadList(ItemsOf(json));
        }

        JsonProperty[] pairs = [.. json.EnumerateObject().Skip(metadata.Count)];
        if (pairs is [{ Value.ValueKind: JsonValueKind.Array } list] && list.NameEquals(Metadata.ItemsName))
        {
            IEnumerable<object?> alternating = list
                .Value.EnumerateArray()
                .Select((item, index) => ReadItem(item, index, index % 2 == 0 ? keys.Position : _items));
            return [.. alternating.Chunk(2).Select(pair => shape.Factory.PairOf(pair[0]!, pair[1]))];
        }

        return [.. pairs.Select(pair => ReadPair(JsonText.NameOf(pair), pair.Value, keys))];
    }

    [MethodImpl(Hot.Path)]
    private List<object?> ReadList(JsonElement json)
    {
        var items = new List<object?>(json.GetArrayLength());
        foreach (JsonElement item in json.EnumerateArray())
        {
            items.Add(ReadItem(item, items.Count, _items));
        }

        return items;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private object? ReadItem(JsonElement json, int index, Position at) =>
        reader.Read(json, at, initial: default, path is null ? null : ExactNotes.Below(path, index));

    private object ReadPair(string name, JsonElement value, DictionaryKeys keys) =>
        shape.Factory.PairOf(keys.Parse(name), reader.Read(value, _items, initial: default, ExactNotes.Below(path, name)));

    private Array ReadGrid(JsonElement rows)
    {
        int[] lengths = new int[shape.Type.GetArrayRank()];
        JsonElement first = rows;
        for (int dimension = 0; dimension < lengths.Length && first.GetArrayLength() > 0; dimension++)
        {
            lengths[dimension] = first.GetArrayLength();
            first = first[0];
        }

        var grid = Array.CreateInstanceFromArrayType(shape.Type, lengths);
        FillGrid(grid, indexes: [], rows, path);
        return grid;
    }

    private void FillGrid(Array grid, int[] indexes, JsonElement json, string? at)
    {
        if (indexes.Length == grid.Rank)
        {
            grid.SetValue(reader.Read(json, _items, initial: default, at), indexes);
            return;
        }

        foreach ((int index, JsonElement inner) in json.EnumerateArray().Index())
        {
            FillGrid(grid, [.. indexes, index], inner, ExactNotes.Below(at, index));
        }
    }
}
