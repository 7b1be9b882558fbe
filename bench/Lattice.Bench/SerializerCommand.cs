using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Bench.Grains;
using Lattice.Bench.Peers;
using Lattice.Bench.Report;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Bench;

/// <summary>
/// <c>serializer</c>: compares a grain storage on the in-memory client, with all its checks, with System.Text.Json alone. The first calls
/// of a new silo are compared with those of System.Text.Json after its warm-up.
/// </summary>
internal static class SerializerCommand
{
    private const int CallsPerRound = 100;
    private const int WarmUpRounds = 10;

    // .NET optimizes a method in the background, once the process has paused.
    private static readonly TimeSpan WarmUpPause = TimeSpan.FromMilliseconds(300);

    public static Command Create()
    {
        var objects = BenchOptions.Positive("--objects", "Objects in each state", 600);
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds of 100 calls", 15);
        var command = new Command("serializer", "Compares the serializer of grain states with System.Text.Json.") { objects, rounds };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using IHost silo = CreateSilo();
                await silo.StartAsync(cancellation);
                IGrainStorage storage = silo.Services.GetRequiredKeyedService<IGrainStorage>("plain");
                int count = parsed.GetValue(objects);
                Call[] calls =
                [
                    .. CallsOf(storage, "a list of objects", Order.Draw(count)),
                    .. CallsOf(storage, "a dictionary of records", Plant.Draw(count)),
                    .. CallsOf(storage, "objects with their own setter", League.Draw(count)),
                ];
                Console.Write(await CompareAsync(calls, parsed.GetValue(rounds), cancellation));
                await silo.StopAsync(cancellation);
            }
        );
        return command;
    }

    private static async Task<Table> CompareAsync(Call[] calls, int rounds, CancellationToken cancellation)
    {
        List<double> first = [];
        foreach (Call call in calls)
        {
            first.Add(await MeasureAsync(call.Lattice));
        }

        for (int round = 0; round < WarmUpRounds; round++)
        {
            await MeasureAllAsync(calls);
            await Task.Delay(WarmUpPause, cancellation);
        }

        List<(double Lattice, double Json)[]> measured = [];
        for (int round = 0; round < rounds; round++)
        {
            measured.Add(await MeasureAllAsync(calls));
        }

        var table = new Table(2, "state", "call", "System.Text.Json, µs", "Lattice, µs", "ratio", "ratio of the first 100");
        foreach ((int index, Call call) in calls.Index())
        {
            double lattice = Median.Middle(measured.Select(round => round[index].Lattice));
            double json = Median.Middle(measured.Select(round => round[index].Json));
            table.Add(call.State, call.Name, $"{json:N0}", $"{lattice:N0}", $"{lattice / json:0.0}", $"{first[index] / json:0.0}");
        }

        return table;
    }

    private static async Task<(double Lattice, double Json)[]> MeasureAllAsync(Call[] calls)
    {
        List<(double, double)> times = [];
        foreach (Call call in calls)
        {
            times.Add((await MeasureAsync(call.Lattice), await MeasureAsync(call.Json)));
        }

        return [.. times];
    }

    /// <summary>Returns the mean microseconds of a call.</summary>
    private static async Task<double> MeasureAsync(Func<Task> call)
    {
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < CallsPerRound; i++)
        {
            await call();
        }

        return Stopwatch.GetElapsedTime(began).TotalMicroseconds / CallsPerRound;
    }

    private static Call[] CallsOf<T>(IGrainStorage storage, string description, T value)
    {
        var grain = GrainId.Create("serialized", description);
        var state = new GrainState<T>(value);
        Lazy<byte[]> json = new(() => JsonSerializer.SerializeToUtf8Bytes(value));
        return
        [
            new(
                description,
                "write",
                () => storage.WriteStateAsync("state", grain, state),
                () => Task.FromResult(JsonSerializer.SerializeToUtf8Bytes(value))
            ),
            new(
                description,
                "read",
                () => storage.ReadStateAsync("state", grain, state),
                () => Task.FromResult(JsonSerializer.Deserialize<T>(json.Value))
            ),
        ];
    }

    private static IHost CreateSilo()
    {
        int[] ports = LocalProcesses.FreePorts(2);
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<ILatticeClient>(new InMemoryLatticeClient());
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], ports[1]).AddLatticeGrainStorage("plain"));
        return builder.Build();
    }

    private sealed record Call(string State, string Name, Func<Task> Lattice, Func<Task> Json);
}
