using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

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
            return Create(ReadContent(json, metadata), comparer, metadata);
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

    private object Fill(object collection, List<object?> items, Metadata metadata) =>
        RequireAll(items, metadata, () => (collection, shape.Factory.Fill(collection, items)));

    private object Create(List<object?> items, object? comparer, Metadata metadata) => RequireAll(items, metadata, () =>
        {
            object created = shape.Factory.Create(items, comparer);
            return (created, created is ICollection counted ? counted.Count : items.Count);
        });

    /// <summary>
    /// Items of another version may be equal for this one: they were in a list, or differ only in a member that it lacks. A set would drop
    /// them.
    /// </summary>
    private object RequireAll(List<object?> items, Metadata metadata, Func<(object Collection, int Count)> fill)
    {
        try
        {
            (object collection, int count) = fill();
            return count < items.Count && IsOfOtherVersion(metadata) ? throw Repeated(cause: null) : collection;
        }
        catch (Exception e) when (e.GetBaseException() is ArgumentException && shape.Keys is not null && IsOfOtherVersion(metadata))
        {
            throw Repeated(e);
        }
    }

    private bool IsOfOtherVersion(Metadata metadata) =>
        reader.HasMetValuesToKeep || (metadata.Type is { } stored && reader.Shapes.Names.Resolve(stored) is { } type && type != shape.Type);

    private InvalidOperationException Repeated(Exception? cause) =>
        new(
            $"Another version of the application has stored items that are equal in this version's {TypeNames.InCode(shape.Type)}, so "
                + "some would be lost. Run that version, or add a conversion of the member with ConfigureLatticeClass.",
            cause
        );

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
        shape.Factory.PairOf(
            keys.Parse(keys.Position.Type.IsEnum ? reader.PresentNameOf(name, reader.Shapes.At(keys.Position)) : name),
            reader.Read(value, _items, initial: default, ExactNotes.Below(path, name))
        );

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
