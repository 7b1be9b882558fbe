using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Mirror;

/// <summary>The records that a mirror follows, and their rows.</summary>
internal interface IMirrorSource
{
    /// <summary>Says what is mirrored, such as <c>service shop</c>.</summary>
    string Name { get; }

    /// <summary>The ranges with the records that have rows, in order.</summary>
    KeyRange[] Ranges { get; }

    /// <summary>The tables that exist from the start.</summary>
    TableId[] Tables { get; }

    /// <summary>Returns null for a record that never has rows.</summary>
    TableId? TableOf(ReadOnlySpan<byte> key);

    /// <summary>If a record continues the value of another one, returns the key of that one.</summary>
    byte[]? FirstKeyOf(ReadOnlySpan<byte> key);

    /// <summary>Returns the rows of a record without their last columns: revision, expiry and key.</summary>
    /// <returns>Null if the record has changed while its further parts were read.</returns>
    ValueTask<object?[][]?> ReadRowsAsync(ScannedRecord found, ChangeBatch? changed, CancellationToken cancellation);
}
