using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>Finds the member for each stored value of an object that another version of its class has written.</summary>
/// <param name="shape">The present class.</param>
/// <param name="history">Null for a class of Orleans or .NET. Those never give an id to another member.</param>
/// <param name="json">The stored object.</param>
/// <param name="findings">Gets what was noticed.</param>
internal sealed class MemberMatcher(ObjectShape shape, IMemberHistory? history, JsonElement json, ReadFindings findings)
{
    private readonly JsonElement[] _values = new JsonElement[shape.Members.Length];
    private readonly string?[] _names = new string?[shape.Members.Length];
    private readonly List<(string Name, JsonProperty Member)> _rest = [];

    /// <param name="conversionsOf">Returns the conversions of the member that has one of some names; null if the class has none.</param>
    /// <exception cref="UndeclaredChangeException">An id has another name now.</exception>
    public StoredMembers Match(Func<IReadOnlyList<string>, Conversion[]>? conversionsOf)
    {
        MatchByName();
        MatchBySimilarName();
        MatchRenamed();
        NoteUnknown();
        MatchById();
        return new StoredMembers(_values)
        {
            Names = _names,
            Unknown = _rest.Count == 0 ? null : _rest.ConvertAll(stored => stored.Member),
            Conversions = conversionsOf is null ? null : [.. shape.Members.Select(member => conversionsOf(history!.NamesOf(member.Name)))],
        };
    }

    private void MatchByName()
    {
        foreach (JsonProperty stored in json.EnumerateObject())
        {
            string name = JsonText.NameOf(stored);
            if (shape.IndexOf(name) is >= 0 and int index && !IsStoredByNewerVersion(shape.Members[index]))
            {
                (_values[index], _names[index]) = (stored.Value, name);
            }
            else if (!Metadata.IsName(name))
            {
                _rest.Add((name, stored));
            }
        }
    }

    /// <summary>This version computes the member, so it would replace the stored value.</summary>
    private bool IsStoredByNewerVersion(JsonMember member) =>
        member.IsComputed
        && shape.Members[shape.IndexOfSimilar(member.Name)].IsComputed
        && history?.FateOf(member.Name) == MemberFate.Newer;

    /// <summary>A member is also found after it has become a private field, or has changed its case.</summary>
    private void MatchBySimilarName()
    {
        foreach ((string name, JsonProperty stored) in _rest.ToArray())
        {
            if (shape.IndexOfSimilar(name) is >= 0 and int index && _names[index] is null && !shape.Members[index].IsComputed)
            {
                Take(index, name, stored);
            }
        }
    }

    private void MatchRenamed()
    {
        foreach ((int index, JsonMember member) in shape.Members.Index().Where(next => !next.Item.IsComputed))
        {
            if (history?.NamesOf(member.Name) is { Count: > 1 } names)
            {
                MatchRenamed(index, names);
            }
        }
    }

    /// <summary>The latest name has the value. A getter may have stored a copy under an earlier one, which must not be kept.</summary>
    private void MatchRenamed(int index, IReadOnlyList<string> names)
    {
        bool isFound = false;
        foreach (string name in names)
        {
            isFound |= _names[index] is { } own && JsonMember.AreSimilar(own, name);
            foreach ((string storedName, JsonProperty stored) in StoredWith(name))
            {
                _rest.RemoveAll(other => other.Name == storedName);
                if (!isFound)
                {
                    Take(index, storedName, stored);
                    isFound = findings.HasAppliedChange = true;
                }
            }
        }
    }

    /// <summary>A private field comes before the getter that shows it.</summary>
    private (string Name, JsonProperty Member)[] StoredWith(string name) =>
        [
            .. json.EnumerateObject()
                .Select(stored => (Name: JsonText.NameOf(stored), Member: stored))
                .Where(stored => JsonMember.AreSimilar(stored.Name, name))
                .Reverse(),
        ];

    private void NoteUnknown()
    {
        foreach ((string name, JsonProperty stored) in history is null || shape.HasExtensionData ? [] : _rest)
        {
            findings.NoteUnknown(shape, name, stored.Value, history!.FateOf(name));
        }
    }

    /// <summary>Looks at the members without a value whose id is stored with another name.</summary>
    private void MatchById()
    {
        List<NameChange>? undeclared = null;
        foreach ((JsonProperty stored, string id) in MemberIds.In(json))
        {
            string name = JsonText.NameOf(stored);
            int index = shape.IndexOfId(id);
            if (index < 0 || _names[index] is not null)
            {
                continue;
            }

            if (history is null)
            {
                Take(index, name, stored);
            }
            else if (!history.AreDifferent(name, id, shape.Members[index].Name))
            {
                findings.NoteStranger(shape, name);
                (undeclared ??= []).Add(new NameChange(JsonMember.Declared(name), JsonMember.Declared(shape.Members[index].Name)));
            }
        }

        if (undeclared is not null)
        {
            throw new UndeclaredChangeException(UndeclaredChangeException.Describe(shape.Type, undeclared, HasMoved));
        }
    }

    private bool HasMoved(string name) =>
        shape.IndexOfSimilar(name) is >= 0 and int index && _names[index] is not null && !shape.Members[index].IsComputed;

    private void Take(int index, string name, JsonProperty stored)
    {
        (_values[index], _names[index]) = (stored.Value, name);
        _rest.RemoveAll(other => other.Name == name);
    }
}
