using System.Text.Json;
using Orleans.Storage;

namespace Lattice.Orleans.Json;

/// <summary>A serialized state.</summary>
internal sealed record WrittenState(BinaryData Bytes)
{
    /// <summary>Whether only reading the bytes can show that they have all of the state.</summary>
    public bool IsDoubtful { get; init; }

    /// <summary>The classes of the application that it contains.</summary>
    public IReadOnlyCollection<TypeShape> Classes { get; init; } = [];

    /// <summary>What its next write has to know; null if it has had no members of other versions.</summary>
    public StateObjects? Kept { get; init; }
}

/// <summary>
/// The default format of states: the JSON of Orleans' serializer, with all that it omits. docs/internals/exact-json.md describes it.
/// </summary>
/// <param name="shapes">The shapes of the application's types.</param>
/// <param name="areEqual">Compares two objects by all that their class shows.</param>
internal sealed class ExactJson(TypeShapes shapes, Func<object, object, bool> areEqual)
{
    /// <summary>Greatest number of objects within each other. Each needs space on the stack.</summary>
    public const int MaxDepth = 500;

    // A list is an array within an object, and converters add their own levels.
    public static readonly JsonDocumentOptions Limits = new() { MaxDepth = 3 * MaxDepth };

    public TypeShapes Shapes => shapes;

    /// <summary>Whether the bytes have this format. They may be indented, and version 0.6.0 may have wrapped them in an array.</summary>
    public static bool IsExact(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> spaces = " \t\r\n"u8;
        ReadOnlySpan<byte> id = "\"$id\":"u8;
        ReadOnlySpan<byte> rest = bytes.TrimStart((byte)'[').TrimStart(spaces);
        if (!rest.StartsWith((byte)'{'))
        {
            return false;
        }

        rest = rest[1..].TrimStart(spaces);
        return rest.StartsWith(id) && rest[id.Length..].TrimStart(spaces).StartsWith("\"exact"u8);
    }

    /// <param name="state">The state.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="history">The versions of its classes.</param>
    /// <param name="before">What the last read or write of the state has returned.</param>
    /// <param name="buffer">Holds the result, which saves a large allocation; null if the result has to outlive it.</param>
    /// <exception cref="InvalidOperationException">A value of a later version cannot be kept.</exception>
    public WrittenState Serialize(object? state, Type type, IClassHistory history, StateObjects? before, JsonOutput? buffer = null)
    {
        using JsonOutput? own = buffer is null ? new JsonOutput() : null;
        var writer = new ExactWriter(shapes, embedded: null, OrleansData.StateIn(type));
        ReadOnlyMemory<byte> json = writer.Write(state, type, buffer ?? own!);
        if (PlaceKeptMembers(writer.Kept.States.All, history, before) is { Count: > 0 } placements)
        {
            writer = new ExactWriter(shapes, embedded: null, OrleansData.StateIn(type), placements);
            json = writer.Write(state, type, buffer ?? own!);
        }

        return new WrittenState(new BinaryData(buffer is null ? json.ToArray() : json))
        {
            IsDoubtful = writer.IsDoubtful,
            Classes = writer.Classes,

            // Also if it keeps nothing any more: the next write must not find the objects of the read again.
            Kept = writer.Kept.States.All is [var only] && PredecessorOf(only, before) is not null ? only : OnlyStateOf(writer.Kept.States),
        };
    }

    /// <summary>Serializes a value that keeps nothing.</summary>
    public byte[] SerializeAlone(object value, Type type) => SerializeAlone(value, type, embedded: null);

    /// <summary>Returns the object that a read gives if no member is stored.</summary>
    public object CreateInitial(ObjectShape shape)
    {
        var reader = new ExactReader(
            shapes,
            new ReadObjects(default, needsIds: false, needsPaths: false),
            history: null!,
            new ReadFindings()
        );
        return new ObjectReader(reader, shape, new StoredMembers(new JsonElement[shape.Members.Length]), path: null).Read(
            id: null,
            default
        );
    }

    /// <summary>Serializes Orleans' own data. Only the states within it pass through the application's serializer.</summary>
    public BinaryData SerializeAround<T>(T data, IGrainStorageSerializer application) =>
        new(SerializeAlone(data, typeof(T), EmbeddedStates.In(typeof(T), application)));

    /// <summary>Reads a state without the values for which its classes have no members.</summary>
    /// <param name="bytes">They are <see cref="IsExact"/>, or the JSON of Orleans' serializer.</param>
    /// <param name="type">The declared type of the state.</param>
    /// <param name="application">Reads the states of <see cref="SerializeAround"/>.</param>
    /// <param name="history">The versions of its classes.</param>
    /// <param name="findings">Gets what was noticed.</param>
    public object? Deserialize(
        BinaryData bytes,
        Type type,
        IGrainStorageSerializer? application,
        IClassHistory history,
        ReadFindings findings
    )
    {
        using var document = JsonDocument.Parse(bytes.ToMemory(), Limits);
        bool hasReferences = bytes.ToMemory().Span.IndexOf("\"$ref\""u8) >= 0;
        var objects = new ReadObjects(RootOf(document.RootElement), hasReferences, needsPaths: false);
        return new ExactReader(shapes, objects, history, findings)
        {
            Embedded = objects.Notes.HasEmbeddedStates ? EmbeddedStates.In(type, application!) : null,
            HasAllValues = IsExact(bytes),
        }.Read(type);
    }

    /// <summary>Reads a state that <see cref="ReadFindings.HasValuesToKeep"/>, so that its writes keep them. This is slower.</summary>
    public (object? State, StateObjects? Kept) DeserializeKeeping(BinaryData bytes, Type type, IClassHistory history)
    {
        var objects = new ReadObjects(RootOf(JsonElement.Parse(bytes.ToMemory().Span, Limits)), needsIds: true, needsPaths: true);
        var keeping = new KeptReader(objects, OrleansData.StateIn(type), history);
        var reader = new ExactReader(shapes, objects, history, new ReadFindings()) { Keeping = keeping, HasAllValues = IsExact(bytes) };
        object? state = reader.Read(type);
        keeping.Remember();
        return (state, OnlyStateOf(keeping.States));
    }

    /// <summary>
    /// Copies a state by writing and reading it, if it was read with values of other versions. Orleans' copy would lack them.
    /// </summary>
    public bool TryCopyKeeping<T>(T state, out T copy)
    {
        copy = default!;
        if (state is null or ValueType || !StateObjects.ByRoot.TryGetValue(state, out StateObjects? read))
        {
            return false;
        }

        WrittenState written = Serialize(state, typeof(T), read.History!, before: null);
        copy = (T)DeserializeKeeping(written.Bytes, typeof(T), read.History!).State!;
        return true;
    }

    /// <inheritdoc cref="RenamedTypes.TryUpdate"/>
    public BinaryData? TryUpdateTypeNames<T>(BinaryData ofOrleans) => new RenamedTypes(shapes).TryUpdate(ofOrleans, typeof(T));

    private static JsonElement RootOf(JsonElement json) => json.ValueKind == JsonValueKind.Array ? json[0] : json;

    /// <summary>One of several states cannot be replaced by another object, so it is always found by its root.</summary>
    private static StateObjects? OnlyStateOf(StateScopes states) => states.All is [{ KeepsAny: true } only] ? only : null;

    /// <summary>
    /// The application may have replaced the state by a copy. Orleans' transactions replace it by one that was read anew.
    /// </summary>
    private static StateObjects? PredecessorOf(StateObjects now, StateObjects? before)
    {
        StateObjects? read = null;
        bool wasRead = now.Root is not null && StateObjects.ByRoot.TryGetValue(now.Root, out read);
        return before?.Path == now.Path && (!wasRead || ReferenceEquals(before.Root, now.Root)) ? before : read;
    }

    private byte[] SerializeAlone(object? value, Type type, EmbeddedStates? embedded)
    {
        using var buffer = new JsonOutput();
        return new ExactWriter(shapes, embedded, type).Write(value, type, buffer).ToArray();
    }

    private bool IsEmpty(StateObject state)
    {
        try
        {
            return areEqual(CreateInitial(state.Shape), state.Owner);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The constructor needs values, so the class has no empty objects.
            return false;
        }
    }

    private Dictionary<string, KeptMembers?>? PlaceKeptMembers(List<StateObjects> states, IClassHistory history, StateObjects? before)
    {
        KeptPlacement? placement = null;
        foreach (StateObjects now in states)
        {
            if (now.Objects.Count > 0 && PredecessorOf(now, before) is { } former)
            {
                (placement ??= new KeptPlacement(history, areEqual, IsEmpty)).Place(former.MovedTo(now.Path), now);
            }
        }

        return placement?.Placements;
    }
}
