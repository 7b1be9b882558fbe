using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Journaling;

namespace Lattice.Orleans.Journaling;

/// <summary>The journals of one provider, below <c>SERVICE/durable/PROVIDER/</c>.</summary>
internal sealed class JournalStorageProvider : IJournalStorageProvider, IJournalStorageCatalog
{
    private readonly PatientClient _client;
    private readonly byte[] _prefix;
    private readonly string _formatKey;
    private readonly string _service;
    private readonly ShardOwners _owners;

    public JournalStorageProvider(string name, IServiceProvider services)
    {
        LatticeJournalStorageOptions options = services.GetProviderOptions<LatticeJournalStorageOptions>(name);
        ProviderClients clients = services.GetRequiredService<ProviderClients>();
        _client = new PatientClient(() => clients.GetAsync(options), options.Timeout, ProviderClock.Of(services));
        _service = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        _owners = new ShardOwners(_client, services);
        _prefix = RecordKey.Prefix(_service, Folders.Durable, name);
        _formatKey = services.GetRequiredService<IOptions<JournaledStateManagerOptions>>().Value.JournalFormatKey;
    }

    public IJournalStorage CreateStorage(JournalId journalId) =>
        journalId.IsDefault
            ? throw new ArgumentException("A journal needs an id.", nameof(journalId))
            : new JournalStorage(new JournalRecords(_client, _prefix, journalId.Value), journalId, _formatKey, _owners);

    /// <summary>It also finishes the deletions that a crash has interrupted.</summary>
    /// <remarks>A paused copy lists nothing, so no silo adopts its jobs.</remarks>
    public async IAsyncEnumerable<JournalCatalogEntry> ListAsync(
        JournalCatalogListOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        if (
            await _client
                .RunAsync(lattice => new LayoutRecords(lattice, _service).IsPausedAsync(cancellationToken), cancellationToken)
                .ConfigureAwait(false)
        )
        {
            yield break;
        }

        (string? min, string? max, bool hasMetadata) = (options?.MinId.Value, options?.MaxId.Value, options?.IncludeMetadata == true);
        byte[] heads = JournalRecords.HeadsOf(_prefix);
        var range = KeyRange.Prefix((byte[])[.. heads, .. Encoding.UTF8.GetBytes(options?.Prefix.Value ?? "")]);
        string? continuation = null;
        do
        {
            RecordPage page = await _client
                .RunAsync(lattice => lattice.ScanPageAsync(range, limit: 1000, continuation, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            foreach (ScannedRecord found in page.Records)
            {
                // The bounds have the order of UTF-16, which is not that of the keys.
                string id = Encoding.UTF8.GetString(found.Key.Span[heads.Length..]);
                if (JournalHead.DecodeExisting(found.Record) is not { } head)
                {
                    await new JournalRecords(_client, _prefix, id)
                        .FinishDeletionAsync(found.Record, cancellationToken)
                        .ConfigureAwait(false);
                }
                else if (
                    string.CompareOrdinal(id, min) >= 0
                    && (string.IsNullOrEmpty(max) || string.CompareOrdinal(id, max) <= 0)
                    && !await _owners.IsOfOtherRunningSetAsync(head, cancellationToken).ConfigureAwait(false)
                )
                {
                    head = await _owners.WithOwnVersionAsync(head, cancellationToken).ConfigureAwait(false);
                    yield return new JournalCatalogEntry(new JournalId(id), hasMetadata ? head.Metadata : null);
                }
            }

            continuation = page.Continuation;
        } while (continuation is not null);
    }
}
