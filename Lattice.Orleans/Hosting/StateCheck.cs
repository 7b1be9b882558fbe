using System.Reflection;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Orleans.Hosting;

/// <summary>Reads all stored states and events with the classes of this silo. It writes nothing, and needs no running silo.</summary>
internal sealed class StateCheck(IServiceProvider services, CancellationToken cancellation)
{
    private static readonly string[] FoldersWithValues = [Folders.States, Folders.Transactions, Folders.Journals];

    private readonly string _service = services.GetRequiredService<ServiceOwner>().Service;
    private readonly StoredKinds _kinds = new(services);
    private readonly StateReport _report = new();

    // The readers of the values whose keys begin with a folder, a name and a grain type; null if this silo has no such values.
    private readonly Dictionary<(ClassRegistry, string), ValueReader?> _readers = [];

    /// <inheritdoc cref="StateFormat.FindUnread"/>
    private delegate IEnumerable<string> ValueReader(BinaryData value, IClassHistory history);

    public async Task<StateReport> RunAsync()
    {
        foreach (ClassRegistry registry in services.GetRequiredService<ClassRegistries>().OfSilo())
        {
            (IClassHistory history, List<string> conflicts) = await registry.InspectAsync(cancellation).ConfigureAwait(false);
            conflicts.ForEach(_report.AddConflict);
            await CheckOwnerAsync(registry).ConfigureAwait(false);
            foreach (string folder in FoldersWithValues)
            {
                await CheckAsync(registry, folder, history).ConfigureAwait(false);
            }
        }

        return _report;
    }

    private static ValueReader ReaderOf<T>(StateFormat format) => format.FindUnread<T>;

    private async Task CheckOwnerAsync(ClassRegistry registry)
    {
        ILatticeClient lattice = await services
            .GetRequiredService<ProviderClients>()
            .GetForReadingAsync(registry.Options)
            .ConfigureAwait(false);
        Layout layout = await new LayoutRecords(lattice, _service).ReadAsync(cancellation).ConfigureAwait(false);
        if (services.GetRequiredService<ServiceOwner>().FindConflict(layout) is { } conflict)
        {
            _report.AddConflict(conflict);
        }
    }

    private async Task CheckAsync(ClassRegistry registry, string folder, IClassHistory history)
    {
        ILatticeClient lattice = await services
            .GetRequiredService<ProviderClients>()
            .GetForReadingAsync(registry.Options)
            .ConfigureAwait(false);
        var parts = new StateParts(RecordKey.Prefix(_service, Folders.StateParts));
        byte[] prefix = RecordKey.Prefix(_service, folder);
        await foreach (
            ScannedRecord found in lattice.ScanAsync(prefix, KeyRange.Prefix(prefix).To, cancellation: cancellation).ConfigureAwait(false)
        )
        {
            if (!StoredKind.IsValue(folder, found.KeyText) || StateValue.IsCleared(found.Record.Value))
            {
                continue;
            }

            if (FindReader(registry, folder, Encoding.UTF8.GetString(found.Key.Span[prefix.Length..])) is not { } read)
            {
                _report.AddUnchecked(found.KeyText);
                continue;
            }

            try
            {
                (_, ReadOnlyMemory<byte>? bytes) = await parts
                    .ReadAsync(lattice, found.Key.ToArray(), found.Record, cancellation)
                    .ConfigureAwait(false);
                _report.AddRead(found.KeyText, bytes is { } value ? [.. read(new BinaryData(value), history)] : []);
            }
            catch (Exception e) when (e is not (LatticeException or OperationCanceledException))
            {
                _report.AddUnreadable(found.KeyText, e.Message);
            }
        }
    }

    /// <param name="registry">Stands for the cluster.</param>
    /// <param name="folder">The folder of the record.</param>
    /// <param name="rest">Its key after the folder.</param>
    private ValueReader? FindReader(ClassRegistry registry, string folder, string rest)
    {
        // A hash stands for a long key.
        if ((folder == Folders.States ? rest : rest[1..]).Split('/') is not [var name, var grain, _, ..] || grain.EndsWith('}'))
        {
            return null;
        }

        (ClassRegistry, string) key = (registry, $"{folder}/{Uri.UnescapeDataString(name)}/{grain}");
        if (!_readers.TryGetValue(key, out ValueReader? reader))
        {
            StoredKind? kind = Array.Find(KindsOf(grain), kind => kind.ToString() == key.Item2 && registry.IsFor(kind.Options));
            _readers[key] = reader = kind is null ? null : CreateReader(kind);
        }

        return reader;
    }

    private StoredKind[] KindsOf(string grain)
    {
        try
        {
            return [.. _kinds.Of(GrainType.Create(grain))];
        }
        catch (Exception e) when (e is TypeLoadException or InvalidOperationException or IOException)
        {
            // The type of a generic grain names its arguments, which this build may lack.
            return [];
        }
    }

    private ValueReader CreateReader(StoredKind kind)
    {
        IGrainStorageSerializer configured = ((IStorageProviderSerializerOptions)kind.Options).GrainStorageSerializer;
        var format = new StateFormat(services.GetRequiredService<DefaultSerializer>(), configured);
        MethodInfo create = typeof(StateCheck).GetMethod(nameof(ReaderOf), BindingFlags.Static | BindingFlags.NonPublic)!;
        return (ValueReader)create.MakeGenericMethod(kind.Stored).Invoke(null, [format])!;
    }
}
