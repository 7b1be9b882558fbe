using System.Runtime.CompilerServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>One stored state, and the objects that have been read from it so far.</summary>
/// <param name="root">The stored state.</param>
/// <param name="needsIds">Whether anything may refer to an object by its id. Most states have no references.</param>
/// <param name="needsPaths">Whether paths are wanted although the notes have none.</param>
internal sealed class ReadObjects(JsonElement root, bool needsIds, bool needsPaths)
{
    private readonly Dictionary<string, object> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<object, bool> _isFinished = new(ReferenceEqualityComparer.Instance);
    private readonly List<Action> _postponed = [];
    private Dictionary<string, (JsonElement Json, string? Path)>? _stored;
    private bool _tracksAll = needsIds;

    public JsonElement Root { get; } = root;

    public ExactNotes Notes { get; } = ExactNotes.Of(root);

    public bool NeedsIds { get; } = needsIds;

    /// <summary>Whether an object was used before all its members were set. Its hash code may still change.</summary>
    public bool HasCycle { get; private set; }

    public string? RootPath => needsPaths || Notes.HasPaths ? "" : null;

    /// <summary>Call it before code of the application gets values. It may make them the initial values of other members.</summary>
    public void TrackAll() => _tracksAll = true;

    [MethodImpl(Hot.Path)]
    public void Begin(string? id, object value)
    {
        if (_tracksAll)
        {
            _isFinished[value] = false;
        }

        if (id is not null && NeedsIds)
        {
            _byId[id] = value;
        }
    }

    [MethodImpl(Hot.Path)]
    public void Finish(object value)
    {
        if (_tracksAll)
        {
            _isFinished[value] = true;
        }
    }

    /// <summary>Lets later references lead to the result of a conversion.</summary>
    public object? Replace(string? id, object? converted)
    {
        if (converted is not null)
        {
            Begin(id, converted);
            Finish(converted);
        }

        return converted;
    }

    /// <summary>Whether a stored value of a type can be read into the initial one. That holds for only one stored value.</summary>
    [MethodImpl(Hot.Path)]
    public bool TryReuse(Initial initial, Type type) =>
        initial.IsOwned && initial.Value!.GetType() == type && _isFinished.TryAdd(initial.Value, false);

    public object? Find(string? id)
    {
        if (id is null || !_byId.TryGetValue(id, out object? value))
        {
            return null;
        }

        HasCycle |= !_isFinished[value];
        return value;
    }

    /// <summary>Finds an object that has not been read, because it stands in a view or in a member that the class lacks.</summary>
    public (JsonElement Json, string? Path)? FindStored(string id)
    {
        Dictionary<string, (JsonElement Json, string? Path)> stored = LazyInitializer.EnsureInitialized(ref _stored, Index);
        return stored.TryGetValue(id, out (JsonElement, string?) found) ? found : null;
    }

    /// <summary>Runs a step when all objects have their members.</summary>
    public void Postpone(Action step) => _postponed.Add(step);

    /// <summary>Runs a step now, or else after those that are postponed.</summary>
    public void RunInOrder(Action step)
    {
        if (_postponed.Count == 0)
        {
            step();
        }
        else
        {
            Postpone(step);
        }
    }

    public void RunPostponed() => _postponed.ForEach(step => step());

    private static void Index(Dictionary<string, (JsonElement, string?)> index, JsonElement json, string? path)
    {
        if (json.ValueKind == JsonValueKind.Array)
        {
            foreach ((int position, JsonElement item) in json.EnumerateArray().Index())
            {
                Index(index, item, ExactNotes.Below(path, position));
            }
        }
        else if (json.ValueKind == JsonValueKind.Object)
        {
            if (Metadata.Of(json).Id is { } id)
            {
                index.TryAdd(id, (json, path));
            }

            foreach (JsonProperty member in json.EnumerateObject())
            {
                Index(index, member.Value, member.NameEquals(Metadata.ItemsName) ? path : ExactNotes.Below(path, JsonText.NameOf(member)));
            }
        }
    }

    private Dictionary<string, (JsonElement Json, string? Path)> Index()
    {
        Dictionary<string, (JsonElement, string?)> index = new(StringComparer.Ordinal);
        Index(index, Root, RootPath);
        foreach ((string path, string members) in Notes.Members ?? [])
        {
            Index(index, JsonElement.Parse(members, ExactJson.Limits), path);
        }

        return index;
    }
}
