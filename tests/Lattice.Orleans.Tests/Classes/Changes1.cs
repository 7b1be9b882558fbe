namespace Lattice.Orleans.Tests.Classes.Version1;

// Classes that no grain declares, and whose second versions need a decision.

[GenerateSerializer]
public sealed record Contact(string Name = "", string? Fax = null, bool IsTrial = false);

[GenerateSerializer]
public sealed record Price(int Amount = 0, int? Tax = null, List<string>? Tags = null);

[GenerateSerializer]
public sealed record Author(string Name = "");

[GenerateSerializer]
public sealed record Shipment(Stage Stage = Stage.Open);

[GenerateSerializer]
[System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "ORLEANS0004", Justification = "The test needs a member without an id.")]
public sealed class Note
{
    [Id(0)]
    public int Number { get; set; }

    public string? Text { get; set; }
}

public enum Stage
{
    Open,
    Paid,
}

[GenerateSerializer]
public sealed record Place((double Lat, double Lon) At = default, Stage Stage = Stage.Open, IUser? Owner = null);

[GenerateSerializer]
public sealed record Addr(string Town = "");

[GenerateSerializer]
public sealed record Home(Addr? Address = null);

public interface IUser : IGrainWithStringKey;

[GenerateSerializer]
public abstract record Step(int Seconds);

[GenerateSerializer]
public sealed record Begun(int Seconds) : Step(Seconds);

[GenerateSerializer]
public sealed record Ended(int Seconds) : Step(Seconds);

public enum Size
{
    Small,
    Lrage,
}

[GenerateSerializer]
public sealed record Item(int Count = 0);

[GenerateSerializer]
public sealed record Placed(string Order = "", string? Customer = null);

[GenerateSerializer]
public sealed record Counted(int Count = 0, int Limit = 0, float Weight = 0);

[GenerateSerializer]
public sealed record Refund(string Order = "");

[GenerateSerializer]
public sealed class Label
{
    [Id(0)]
    public string? Text { get; set; }
}

public enum Width
{
    Narrow,
    Wide,
}
