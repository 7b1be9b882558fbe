namespace Lattice.Orleans.Tests.Classes.Version2;

// The second versions of the classes that no grain declares.

[GenerateSerializer]
public sealed record Contact(string Name = "", string? Iban = null, bool IsAdmin = false);

[GenerateSerializer]
public sealed record Price(string? Amount = null, int Tax = 0, HashSet<string>? Tags = null);

[GenerateSerializer]
public sealed record Author(string Given = "", string Family = "");

/// <summary>The former members of <see cref="Author"/>.</summary>
[GenerateSerializer]
public sealed record FormerAuthor(string Name = "");

[GenerateSerializer]
public sealed record Shipment(Stage Stage = Stage.Open);

[GenerateSerializer]
[System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "ORLEANS0004", Justification = "The test needs a member without an id.")]
public sealed class Note
{
    [Id(0)]
    public int Number { get; set; }

    public string? Body { get; set; }
}

public enum Stage
{
    Open,
    Reserved,
    Paid,
}

[GenerateSerializer]
public sealed record Place((double Lon, double Lat) At = default, string Stage = "", ICustomer? Owner = null);

[GenerateSerializer]
public sealed record Location(string City = "");

[GenerateSerializer]
public sealed record Home(Location? Address = null);

public interface ICustomer : IGrainWithStringKey;

[GenerateSerializer]
public abstract record Step(int Seconds)
{
    [Id(0)]
    public string? Note { get; init; }
}

[GenerateSerializer]
public sealed record Begun(int Seconds) : Step(Seconds);

[GenerateSerializer]
public sealed record Ended(int Seconds) : Step(Seconds);

public enum Size
{
    Small,
    Large,
}

[GenerateSerializer]
public sealed record Item(long Count = 0, string? Note = null);

[GenerateSerializer]
public sealed record Placed(string Order = "", string? Coupon = null, string? Customer = null);

[GenerateSerializer]
public sealed record Counted(long Count = 0, int? Limit = null, double Weight = 0, string? Note = null);

[GenerateSerializer]
public sealed record Refund(string Order = "") : Step(0);

[GenerateSerializer]
public sealed record Label
{
    [Id(0)]
    public string? Text { get; set; }
}

[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1028", Justification = "The test needs another underlying type.")]
public enum Width : byte
{
    Narrow,
    Wide,
}
