using System.Text;
using Lattice.Client.Core.Erasures;

namespace Lattice.Cli.Applications;

/// <summary>Selects the states, journals, transactional states and reminders of one grain.</summary>
internal sealed class GrainRecords
{
    private readonly string _id;

    /// <param name="prefix"><c>SERVICE/</c>.</param>
    /// <param name="id"><c>TYPE/KEY</c>.</param>
    /// <exception cref="CommandFailedException">One of them has another form.</exception>
    public GrainRecords(byte[] prefix, string id)
    {
        (_id, Id) = (id, Encoding.UTF8.GetBytes(id));
        if (
            Encoding.Latin1.GetString(prefix).Split('/') is not [[_, ..], ""]
            || id.Split('/', 2) is not [[_, ..], [_, ..]]
            || Id.Length > RecordOwner.MaxGrainBytes
        )
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"--grain needs the prefix SERVICE/ and an id TYPE/KEY of at most {RecordOwner.MaxGrainBytes} bytes. "
                    + "See 'lattice grains list'."
            );
        }
    }

    public byte[] Id { get; }

    /// <summary>The key has the prefix of the service.</summary>
    public bool Contains(ReadOnlySpan<byte> key) =>
        RecordOwner.Of(key, value: []) is { Kind: not OwnedKind.Activation } owner && owner.Grain == _id;
}
