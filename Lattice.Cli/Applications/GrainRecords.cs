using System.Text;
using System.Text.RegularExpressions;
using Lattice.Client.Core.Applications;

namespace Lattice.Cli.Applications;

/// <summary>Selects the records of one grain. No prefix does that: <c>user/4</c> is also the beginning of <c>user/42</c>.</summary>
internal sealed class GrainRecords
{
    // A key that would be too long has a hash in place of the grain.
    private const int MaxGrainBytes = RecordKey.MaxBytes / 2;

    private readonly Regex _keys;

    /// <param name="prefix"><c>SERVICE/</c>.</param>
    /// <param name="id"><c>TYPE/KEY</c>.</param>
    /// <exception cref="CommandFailedException">One of them has another form.</exception>
    public GrainRecords(byte[] prefix, string id)
    {
        Id = Encoding.UTF8.GetBytes(id);
        if (
            Encoding.Latin1.GetString(prefix).Split('/') is not [[_, ..], ""]
            || id.Split('/', 2) is not [[_, ..], [_, ..]]
            || Id.Length > MaxGrainBytes
        )
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"--grain needs the prefix SERVICE/ and an id TYPE/KEY of at most {MaxGrainBytes} bytes. See 'lattice grains list'."
            );
        }

        const string Name = "[^/]*";
        string service = Regex.Escape(Encoding.Latin1.GetString(prefix));
        string grain = Regex.Escape(Encoding.Latin1.GetString(Id));
        string state = $"{service}{Folders.States}/{Name}/{grain}";
        string journalOrTransaction = $$"""{{service}}({{Folders.Journals}}|{{Folders.Transactions}})/\{{{Name}}/{{grain}}\}/[^}]*""";
        string parts = $$"""{{service}}{{Folders.StateParts}}/(\{{{state}}\}|{{state}}|{{journalOrTransaction}})/\d""";
        string reminder = $"{service}{Folders.Reminders}/{Name}/{Name}/{grain}";
        _keys = new Regex(
            $@"^({state}|{journalOrTransaction}|{parts}|{reminder})\z",
            RegexOptions.ExplicitCapture,
            TimeSpan.FromMinutes(1)
        );
    }

    public byte[] Id { get; }

    public bool Contains(ReadOnlySpan<byte> key) => _keys.IsMatch(Encoding.Latin1.GetString(key));
}
