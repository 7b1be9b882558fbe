using Orleans.Core;

namespace Lattice.Bench.Grains;

[GenerateSerializer, Alias("bench.order-line")]
internal sealed class OrderLine
{
    [Id(0)]
    public int Number { get; set; }

    [Id(1)]
    public string Article { get; set; } = "";

    [Id(2)]
    public decimal Price { get; set; }

    [Id(3)]
    public DateTime At { get; set; }
}

/// <summary>A list of objects with setters.</summary>
[GenerateSerializer, Alias("bench.order")]
internal sealed class Order
{
    [Id(0)]
    public List<OrderLine> Lines { get; set; } = [];

    public static Order Draw(int lines) => new() { Lines = [.. Enumerable.Range(0, lines).Select(DrawLine)] };

    private static OrderLine DrawLine(int number) =>
        new()
        {
            Number = number,
            Article = Guid.NewGuid().ToString(),
            Price = Random.Shared.Next(9999) / 100m,
            At = DateTime.UtcNow,
        };
}

[GenerateSerializer, Alias("bench.sensor")]
internal sealed record Sensor(Guid Id, DayOfWeek Service, double Reading, DateTimeOffset Seen, string? Note, bool IsOn);

/// <summary>A dictionary of records.</summary>
[GenerateSerializer, Alias("bench.plant")]
internal sealed record Plant(Dictionary<string, Sensor> Sensors)
{
    public static Plant Draw(int sensors) => new(Enumerable.Range(0, sensors).ToDictionary(number => $"sensor-{number}", DrawSensor));

    private static Sensor DrawSensor(int number) =>
        new(Guid.NewGuid(), (DayOfWeek)(number % 7), Random.Shared.NextDouble(), DateTimeOffset.UtcNow, Note: null, number % 2 == 0);
}

/// <summary>Has a setter of its own, so every write is read back and compared.</summary>
[GenerateSerializer, Alias("bench.player")]
internal sealed class Player
{
    [NonSerialized]
    private string _name = "";

    [Id(0)]
    public string Name
    {
        get => _name;
        set => _name = value.Trim();
    }

    [Id(1)]
    public long Score { get; set; }

    [Id(2)]
    public DateTime Joined { get; set; }
}

[GenerateSerializer, Alias("bench.league")]
internal sealed class League
{
    [Id(0)]
    public List<Player> Players { get; set; } = [];

    public static League Draw(int players) => new() { Players = [.. Enumerable.Range(0, players).Select(DrawPlayer)] };

    private static Player DrawPlayer(int number) =>
        new()
        {
            Name = $"player-{number}",
            Score = Random.Shared.Next(),
            Joined = DateTime.UtcNow,
        };
}

[Alias("bench.serialized")]
internal interface ISerializedGrain : IGrainWithStringKey;

/// <summary>Declares the states, as an application does. It is never called.</summary>
internal sealed class SerializedGrain(
    [PersistentState("order", "plain")] IPersistentState<Order> order,
    [PersistentState("plant", "plain")] IPersistentState<Plant> plant,
    [PersistentState("league", "plain")] IPersistentState<League> league
) : Grain, ISerializedGrain
{
    public IStorage[] States => [order, plant, league];
}
