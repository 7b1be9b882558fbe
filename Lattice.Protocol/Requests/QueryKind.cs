namespace Lattice.Protocol.Requests;

/// <summary>Kind of a query. The numbers are part of the wire format.</summary>
internal enum QueryKind : byte
{
    /// <summary>Reads one record.</summary>
    Get = 1,

    /// <summary>Reads a page of records in key order.</summary>
    Scan = 2,

    /// <summary>
    /// Rejects the batch unless the group owns certain slots. Otherwise a scan would miss records whose slots have moved to another group.
    /// Has no answer.
    /// </summary>
    CheckSlots = 3,

    /// <summary>Reads changes, or waits for them. It is the only query of its batch.</summary>
    Changes = 4,
}
