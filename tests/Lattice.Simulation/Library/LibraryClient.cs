using System.Text;
using Lattice.Client;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Library;

/// <summary>
/// An application that uses <see cref="LatticeClient"/>. It relies on the exceptions: only a timeout leaves the outcome of a write
/// unknown. If any other failed write has an effect, the history is not linearizable.
/// </summary>
internal sealed class LibraryClient(int id, Workload workload, SimulatedCluster cluster, SeededRandom random) : IClient
{
    private const int Lanes = 4;
    private const int ScannedKeys = 8;

    private readonly CommandMix _mix = new(id, workload.Keys, workload.Options, random);
    private readonly SortedSet<string> _inFlight = new(StringComparer.Ordinal);
    private readonly LatticeClient _client = SimulatedGatewayPool.CreateClient(cluster, random.Fork(), options =>
    {
        options.AttemptTimeout = TimeSpan.FromMicroseconds(workload.Options.AttemptTimeout);
        options.RequestTimeout = TimeSpan.FromSeconds(random.Pick([3, 10]));
        options.MaxBatchRequests = random.Pick([1, 2, 256]);
    });
    private int _labels;

    public int Working { get; private set; }

    public IEnumerable<string> InFlight => _inFlight;

    public void Start()
    {
        for (; Working < Lanes; Working++)
        {
            Think();
        }
    }

    private void Think() => workload.Clock.After(random.Exponential(workload.Options.ThinkTime), () => _ = NextAsync());

    private async Task NextAsync()
    {
        if (workload.TakeOperations(1) == 0)
        {
            Working--;
            return;
        }

        string label = FormattableString.Invariant($"library{id}.{++_labels}");
        _inFlight.Add(label);
        try
        {
            await (
                !random.Chance(workload.Options.Reads) ? WriteAsync(label)
                : random.Chance(0.1) ? ScanAsync(label)
                : GetAsync(label)
            );
        }
        catch (LatticeException e)
            when (e is LatticeTimeoutException or LatticeUnavailableException or LatticeOverloadedException or LatticeDiskFullException)
        {
            workload.Coverage.Count($"library: {e.GetType().Name}");
            workload.Trace.Line(0, $"{label} fails: {e.Message}");
        }
        catch (Exception e)
        {
            // Only an event can end the run.
            workload.Clock.After(0, () => throw e as SimulationFailure ?? new SimulationFailure($"{label} failed: {e.Message}", e));
        }

        _inFlight.Remove(label);
        Think();
    }

    private async Task WriteAsync(string label)
    {
        Command command = _mix.NextCommand(random.Pick(workload.Keys.Units));
        long invoked = workload.Clock.Now;
        workload.Trace.Line(0, $"calls {PendingCall.Describe(label, command)}");
        try
        {
            CommandResult result = LibraryTypes.Convert(await _client.ExecuteAsync(LibraryTypes.Convert(command)));
            workload.Trace.Line(0, $"{label} gets {result.Status} revision {result.Revision}");
            workload.History.Record(label, group: null, command, result, invoked, workload.Clock.Now);
            workload.Coverage.Count("library: commands");
            _mix.See(command, result);
        }
        catch (LatticeTimeoutException)
        {
            workload.History.RecordUnknown(label, command, invoked);
            throw;
        }
    }

    private async Task GetAsync(string label)
    {
        string key = random.Pick(workload.Keys.All);
        long invoked = workload.Clock.Now;
        Read(label, key, LibraryTypes.Convert(await _client.GetAsync(key)), invoked);
    }

    /// <summary>A scan over all groups is no snapshot, but a linearizable read of each key in its range.</summary>
    private async Task ScanAsync(string label)
    {
        string[] keys = [.. workload.Keys.All.Skip(random.Next(workload.Keys.All.Count)).Take(ScannedKeys)];
        var records = new SeenRecord[keys.Length];
        long invoked = workload.Clock.Now;
        int position = -1;
        await foreach (var found in _client.ScanAsync(LibraryTypes.Bytes(keys[0]), LibraryTypes.Bytes(keys[^1] + '\0')))
        {
            string key = Encoding.UTF8.GetString(found.Key.Span);
            position = Array.IndexOf(keys, key, position + 1);
            if (position < 0)
            {
                throw new SimulationFailure($"{label}: a scan from {keys[0]} to {keys[^1]} returns {key} twice or out of order.");
            }

            records[position] = LibraryTypes.Convert(found.Record);
        }

        workload.Coverage.Count("library: scans");
        for (int i = 0; i < keys.Length; i++)
        {
            Read(label, keys[i], records[i], invoked);
        }
    }

    private void Read(string label, string key, SeenRecord record, long invoked)
    {
        workload.History.RecordRead(label, key, record, invoked, workload.Clock.Now);
        _mix.See(key, record);
    }
}
