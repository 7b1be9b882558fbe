using System.Collections;
using System.Runtime.CompilerServices;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>Writes the collections of one state.</summary>
internal sealed class CollectionWriter(ExactWriter writer)
{
    private JsonOutput Json => writer.Json;

    public void Write(object collection, CollectionShape shape, Position position)
    {
        if (!position.Type.IsAssignableFrom(shape.Type))
        {
            throw new NotSupportedException($"A {position.Type} cannot be created again. Declare '{writer.Path}' as a list or dictionary.");
        }

        if (shape.IsDefault(collection))
        {
            Json.WriteNull();
            return;
        }

        writer.IsDoubtful |= !shape.IsExact;
        ObjectShape.Notify(shape.Contract.OnSerializingCallbacks, collection);
        if (writer.Embedded is not null && shape.Keys is null && shape.Type == position.Type && !writer.Path.IsRoot)
        {
            WriteItems(collection, shape.ItemsAt(position));
        }
        else
        {
            WriteWithMetadata(collection, shape, position);
        }

        NoteComparer(collection);
        if (shape.Members is { } members)
        {
            NoteMembers(collection, members);
        }

        ObjectShape.Notify(shape.Contract.OnSerializedCallbacks, collection);
    }

    private void WriteWithMetadata(object collection, CollectionShape shape, Position position)
    {
        Json.Write('{');
        if (shape.HasId && writer.Embedded is null && writer.Register(collection, out int id))
        {
            writer.WriteId(id);
        }

        writer.WriteType(shape, position);
        if (shape.Keys is { } keys)
        {
            writer.NoteIfOfApplication(writer.Shapes.At(keys.Position));
            WritePairs([.. shape.Factory.PairsOf(collection)], keys, shape.ItemsAt(position));
        }
        else
        {
            Json.BeginMember(Metadata.ItemsName);
            WriteItems(collection, shape.ItemsAt(position));
        }

        Json.Write('}');
    }

    [MethodImpl(Hot.Path)]
    private void WriteItems(object collection, Position position)
    {
        if (collection is Array { Rank: > 1 } grid)
        {
            WriteRows(grid, indexes: [], position);
            return;
        }

        Json.Write('[');
        int index = 0;
        foreach (object? item in (IEnumerable)collection)
        {
            WriteItem(index++, item, position);
        }

        Json.Write(']');
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void WriteItem(int index, object? item, Position position)
    {
        Json.Separate();
        writer.WriteBelow(name: null, index, item, position);
    }

    private void WriteRows(Array grid, int[] indexes, Position position)
    {
        writer.IsDoubtful |= grid.Length == 0;
        Json.Write('[');
        for (int i = 0; i < grid.GetLength(indexes.Length); i++)
        {
            if (indexes.Length == grid.Rank - 1)
            {
                WriteItem(i, grid.GetValue([.. indexes, i]), position);
                continue;
            }

            Json.Separate();
            writer.Path.Enter(name: null, i);
            WriteRows(grid, [.. indexes, i], position);
            writer.Path.Leave();
        }

        Json.Write(']');
    }

    [MethodImpl(Hot.Path)]
    private void WritePairs(List<(object Key, object? Value)> pairs, DictionaryKeys keys, Position values)
    {
        if (pairs.TrueForAll(pair => keys.HasName(pair.Key)))
        {
            foreach ((object key, object? value) in pairs)
            {
                string name = keys.NameOf(key);
                Json.BeginMember(name);
                writer.WriteBelow(name, 0, value, values);
            }

            return;
        }

        // Keys and values alternate.
        Json.BeginMember(Metadata.ItemsName);
        Json.Write('[');
        for (int index = 0; index < pairs.Count; index++)
        {
            WriteItem(2 * index, pairs[index].Key, keys.Position);
            WriteItem((2 * index) + 1, pairs[index].Value, values);
        }

        Json.Write(']');
    }

    private void NoteComparer(object collection)
    {
        if (Comparers.Of(collection) is { } comparer)
        {
            string name = Comparers.NameOf(comparer);
            (writer.Notes.Comparers ??= [])[writer.Path.ToString()] = name;
            writer.IsDoubtful |= name == Comparers.Initial;
        }
    }

    private void NoteMembers(object collection, ObjectShape members)
    {
        string json = writer.Capture(() =>
        {
            Json.Write('{');
            writer.WriteMembers(collection, members);
            Json.Write('}');
        });
        (writer.Notes.Members ??= [])[writer.Path.ToString()] = json;
    }
}
