using System.Runtime.CompilerServices;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>The way from the root of a state to the value that is being written. Its text is a path of <see cref="ExactNotes"/>.</summary>
internal sealed class ValuePath
{
    private (string? Name, int Index)[] _steps = new (string?, int)[8];
    private int _depth;

    public bool IsRoot => _depth == 0;

    /// <summary>Returns whether a path is one of those that <see cref="ToPattern"/> has described.</summary>
    public static bool Fits(string path, string pattern)
    {
        (string[] steps, string[] wanted) = (path.Split('/'), pattern.Split('/'));
        return steps.Length == wanted.Length && steps.Zip(wanted).All(step => step.Second == "*" || step.First == step.Second);
    }

    /// <summary>Returns the path with <c>*</c> for each index, which changes with the items before it; null if it has none.</summary>
    public string? ToPattern() =>
        _steps.Take(_depth).Any(step => step.Name is null)
            ? _steps.Take(_depth).Aggregate("", (path, step) => step.Name is null ? $"{path}/*" : ExactNotes.Below(path, step.Name)!)
            : null;

    /// <summary>Goes to the value of a member or key, or else to the item with an index.</summary>
    [MethodImpl(Hot.Path)]
    public void Enter(string? name, int index)
    {
        if (_depth == ExactJson.MaxDepth)
        {
            throw new NotSupportedException($"The state has more than {ExactJson.MaxDepth} levels of objects. Keep them in a list.");
        }

        if (_depth == _steps.Length)
        {
            Array.Resize(ref _steps, 2 * _depth);
        }

        _steps[_depth++] = (name, index);
    }

    public void Leave() => _depth--;

    public override string ToString()
    {
        string path = "";
        foreach ((string? name, int index) in _steps.AsSpan(0, _depth))
        {
            path = (name is null ? ExactNotes.Below(path, index) : ExactNotes.Below(path, name))!;
        }

        return path;
    }
}
