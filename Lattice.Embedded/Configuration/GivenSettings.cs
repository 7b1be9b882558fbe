using System.Globalization;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>A value as the user has given it.</summary>
/// <param name="Value">A long, bool or string; null for any other type.</param>
/// <param name="Text">The value for messages.</param>
/// <param name="Line">Its line in a file; 0 for an option.</param>
internal sealed record GivenValue(object? Value, string Text, int Line)
{
    public static GivenValue Of(object option) =>
        new(option is int number ? (long)number : option, SettingDefinition.Quote(option), Line: 0);
}

/// <summary>Collects the valid values of a file or of options, and the errors of the others.</summary>
/// <param name="source">Path of the file, or <see cref="SettingNames.OptionsSource"/>.</param>
/// <param name="names">For the errors.</param>
internal sealed class GivenSettings(string source, SettingNames names)
{
    private readonly Dictionary<string, GivenValue> _values = new(StringComparer.Ordinal);
    private readonly SortedDictionary<int, PeerSettings> _peers = [];
    private readonly Dictionary<string, int> _nodesByAddress = new(ServerSettings.AddressComparer);

    public string Source => source;

    public List<SettingsError> Errors { get; } = [];

    /// <summary>Ordered by id.</summary>
    public IReadOnlyList<PeerSettings> Peers => [.. _peers.Values];

    public bool Contains(string name) => _values.ContainsKey(name);

    /// <summary>Returns the value of a key, or its default.</summary>
    public object Get(string section, string key, int node, LatticePaths paths) =>
        _values.GetValueOrDefault($"{section}.{key}")?.Value ?? SettingsSchema.Find(section, key)!.Default(node, paths);

    public void Add(SettingDefinition definition, GivenValue value)
    {
        if (Mistake(definition, value) is { } mistake)
        {
            Reject(value.Line, definition.Name, mistake);
        }
        else
        {
            _values[definition.Name] = value;
        }
    }

    public void AddPeer(GivenValue? id, GivenValue? address, GivenValue? gateway, int line)
    {
        int errorsBefore = Errors.Count;
        if (id is { Value: not (long and >= 1 and <= SettingsSchema.MaxNode) })
        {
            Reject(id.Line, $"{SettingsSchema.Peers}.id", $"{id.Text} is not a node id; allowed are 1 to {SettingsSchema.MaxNode}.");
        }

        CheckAddress("address", address);
        CheckAddress("gateway", gateway);
        if (Errors.Count > errorsBefore)
        {
            return;
        }

        if (id is null || address is null)
        {
            Reject(line, SettingsSchema.Peers, $"{(id is null ? "id" : "address")} is missing; a peer has an id and an address.");
            return;
        }

        PeerSettings peer = PeerSettings.WithDefaultGateway((int)(long)id.Value!, (string)address.Value!);
        AddPeer(gateway is null ? peer : peer with { Gateway = (string)gateway.Value! }, line);
    }

    /// <summary>Adds an error at the line of a setting, if it was given.</summary>
    public void Reject(string name, string problem) => Reject(_values.GetValueOrDefault(name)?.Line ?? 0, name, problem);

    public void Reject(int line, string name, string problem) => Errors.Add(new SettingsError(source, line, names.Full(name), problem));

    private static string? Mistake(SettingDefinition definition, GivenValue value) =>
        (definition.Kind, value.Value) switch
        {
            (SettingKind.Integer, long number) => number < definition.Min || number > definition.Max
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"{number} is out of range; allowed are {definition.Min} to {definition.Max}."
                )
                : null,
            (SettingKind.Integer, _) => string.Create(
                CultureInfo.InvariantCulture,
                $"{value.Text} is not a whole number; allowed are {definition.Min} to {definition.Max}."
            ),
            (SettingKind.Boolean, bool) => null,
            (SettingKind.Boolean, _) => $"{value.Text} is neither true nor false.",
            (SettingKind.Address, string { Length: 0 }) when definition.MayBeEmpty => null,
            (SettingKind.Address, string address) => HostPort.TryParse(address, out _, out _)
                ? null
                : $"\"{address}\" is not host:port with a port from 1 to 65535.",
            (SettingKind.Address, _) => $"{value.Text} is not a text of the form \"host:port\".",
            (SettingKind.Text, string { Length: 0 }) => definition.MayBeEmpty ? null : "it must not be empty.",
            (SettingKind.Text, string text) => definition.Values.Count == 0 || definition.Values.Contains(text)
                ? null
                : $"\"{text}\" is not known; allowed are "
                    + $"{string.Join(" and ", definition.Values.Select(v => $"\"{v}\""))}."
                    + SpellingSuggestion.Ask(text, definition.Values),
            _ => $"{value.Text} is not a text in quotes.",
        };

    private void CheckAddress(string key, GivenValue? given)
    {
        if (given is not null && !(given.Value is string text && HostPort.TryParse(text, out _, out _)))
        {
            Reject(given.Line, $"{SettingsSchema.Peers}.{key}", $"{given.Text} is not \"host:port\" with a port from 1 to 65535.");
        }
    }

    private void AddPeer(PeerSettings peer, int line)
    {
        if (!_peers.TryAdd(peer.Id, peer))
        {
            Reject(line, $"{SettingsSchema.Peers}.id", $"node {peer.Id} is listed twice; each node has one entry.");
            return;
        }

        foreach (string address in (string[])[peer.Address, peer.Gateway])
        {
            if (!_nodesByAddress.TryAdd(address, peer.Id))
            {
                // A taken address also takes the default gateway that is derived from it. One error is enough.
                int owner = _nodesByAddress[address];
                Reject(line, SettingsSchema.Peers, $"{address} is used by node {owner} already; every address and gateway must be unique.");
                return;
            }
        }
    }
}
