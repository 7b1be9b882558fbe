using Lattice.Client;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.GrainDirectory;
using Orleans.Storage;
using Orleans.Streams;

namespace Lattice.Orleans.Tests;

/// <summary>The providers of a running silo meet a split, a merge, a restart and a restore of the cluster.</summary>
public sealed class PairTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    [Full(Part.Applications)]
    public async Task Providers_keep_their_data_and_reject_versions_of_an_abandoned_history()
    {
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        string service = LatticeFixture.NewService();
        using IHost silo = lattice.BuildSilo(
            silo =>
                silo.AddLatticeGrainStorage("carts")
                    .UseLatticeReminderService()
                    .AddLatticeGrainDirectory("durable")
                    .AddLatticeStreams(
                        "events",
                        o => o.QueueCount = 1,
                        streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly)
                    ),
            service
        );
        IGrainStorage storage = silo.Services.GetRequiredKeyedService<IGrainStorage>("carts");
        IReminderTable reminders = silo.Services.GetRequiredService<IReminderTable>();
        IGrainDirectory directory = silo.Services.GetRequiredKeyedService<IGrainDirectory>("durable");
        IMembershipTable members = silo.Services.GetRequiredService<IMembershipTable>();
        IQueueAdapterFactory streams = silo.Services.GetRequiredKeyedService<IQueueAdapterFactory>("events");
        IQueueAdapter queues = await streams.CreateAdapter(CancellationToken.None);
        QueueId queue = streams.GetStreamQueueMapper().GetAllQueues().Single();
        streams.GetQueueAdapterCache().CreateQueueCache(queue);
        IQueueAdapterReceiver receiver = queues.CreateReceiver(queue);
        await members.InitializeMembershipTableAsync(tryInitTableVersion: true);
        var cart = new GrainState<Cart>(new Cart());
        int rounds = 0;

        await UseAllAsync();
        await lattice.OperateAsync(OperationKind.SplitGroup, 1);
        await UseAllAsync();
        await lattice.OperateAsync(OperationKind.MergeGroups, 2, into: 3);
        await UseAllAsync();
        await lattice.Nodes.StopAsync(1);
        await lattice.Nodes.StartAsync(1);
        await UseAllAsync();
        byte[] backup = await lattice.Nodes.BackUpAsync();
        await UseAllAsync();
        await lattice.Nodes.RestoreAsync(backup);

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("cart", GrainOf(0), cart));
        await storage.ReadStateAsync("cart", GrainOf(0), cart);
        Assert.Equal($"{--rounds}", cart.State!.Item);

        // The former member is dead now.
        using IHost next = lattice.BuildSilo(_ => { }, service);
        members = next.Services.GetRequiredService<IMembershipTable>();
        await UseAllAsync();

        async Task UseAllAsync()
        {
            GrainId grain = GrainOf(++rounds);
            var address = SiloAddress.FromParsableString($"10.0.0.1:{rounds}@1");
            cart.State!.Item = $"{rounds}";
            await storage.WriteStateAsync("cart", GrainOf(0), cart);
            await reminders.UpsertRow(
                new ReminderEntry
                {
                    GrainId = grain,
                    ReminderName = "pay",
                    Period = TimeSpan.FromMinutes(1),
                }
            );
            await directory.Register(
                new GrainAddress
                {
                    GrainId = grain,
                    ActivationId = ActivationId.NewId(),
                    SiloAddress = address,
                }
            );
            var member = new MembershipEntry
            {
                SiloAddress = address,
                SiloName = "silo",
                HostName = "host",
                Status = SiloStatus.Active,
            };
            Assert.True(await members.InsertRowAsync(member, (await members.ReadAllAsync()).Version.Next()));
            await queues.QueueMessageBatchAsync(StreamId.Create("orders", "1"), [-rounds], token: null, requestContext: null);

            Assert.Equal(rounds, (await reminders.ReadRows(0, 0)).Reminders.Count);
            Assert.Equal(rounds, (await members.ReadAllAsync()).Members.Count);
            Assert.All(await Task.WhenAll(Enumerable.Range(1, rounds).Select(i => directory.Lookup(GrainOf(i)))), Assert.NotNull);
            await Eventually.HoldsAsync(
                () => receiver.GetQueueMessagesAsync(100, CancellationToken.None),
                read => read.Any(batch => batch.GetEvents<int>().Single().Item1 == -rounds),
                Timeout,
                "the event is read"
            );
        }
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task Indexes_and_journals_of_running_grains_follow_a_restore()
    {
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();

        // A silo serves for a moment before it stops.
        await using OrderApplication shop = await OrderApplication.StartAsync(lattice.Client, outlivesRestore: true);
        ILedgerGrain ledger = shop.Cluster.Client.GetGrain<ILedgerGrain>("a");
        await shop["a"].SetAsync(new Order { Code = "X" }, "stream");
        await ledger.AddAsync(new Cart { Reminders = 1 });
        byte[] backup = await lattice.Nodes.BackUpAsync();
        await shop["a"].SetAsync(new Order { Code = "Y" }, "stream");
        await shop["b"].SetAsync(new Order { Code = "X" }, "stream");
        await ledger.AddAsync(new Cart { Reminders = 2 }, new Cart { Reminders = 4 });

        await lattice.Nodes.RestoreAsync(backup);

        Assert.Equal(("a", ""), (await shop.FindAsync("code", "X"), await shop.FindAsync("code", "Y")));
        await Assert.ThrowsAsync<InconsistentStateException>(() => shop["b"].SetAsync(new Order { Code = "X" }, "stream"));
        Exception taken = await Assert.ThrowsAsync<OrleansException>(() => shop["b"].SetAsync(new Order { Code = "X" }, "stream"));
        Assert.IsType<UniqueIndexException>(taken.InnerException);
        await shop["b"].SetAsync(new Order { Code = "Y" }, "stream");
        Assert.Equal(new IndexCheck(2, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("code"));
        await ledger.AddAsync(new Cart { Reminders = 8 });
        Assert.Equal((2, 9), await ledger.GetAsync());
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task A_full_disk_rejects_a_state_with_its_entries_and_events_and_allows_lookups_and_deletes()
    {
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        await using OrderApplication shop = await OrderApplication.StartAsync(lattice.Client, options =>
        {
            OrderApplication.Indexed(options);
            options.DeleteStateOnClear = true;
        });
        ILedgerGrain ledger = shop.Cluster.Client.GetGrain<ILedgerGrain>("a");
        await ledger.AddAsync(new Cart { Reminders = 1 });

        // Enough grains that some have their state and their entries in different groups.
        int[] grains = [.. Enumerable.Range(0, 12)];
        await Assert.AllAsync(grains, n => shop[n].SetAsync(new Order { Code = $"old-{n}" }));
        await shop.StatusAsync("code", status => status.IsComplete);
        string before = await RecordsAsync();

        await lattice.Nodes.RestartAsync(isDiskFull: true);

        await Assert.AllAsync(grains, async n =>
        {
            Exception full = await Assert.ThrowsAsync<OrleansException>(() => shop[n].SetAsync(new Order { Code = $"new-{n}" }, "stream"));
            Assert.IsType<LatticeDiskFullException>(full.InnerException);
            Assert.Equal($"{n}", await shop.FindAsync("code", $"old-{n}"));
        });
        Assert.Equal(before, await RecordsAsync());

        // A read discards the event that waits for the next write.
        await Assert.AllAsync(grains[..6], n => shop.Cluster.DeactivateAsync(shop[n]));
        await Assert.AllAsync(grains[..6], n => shop[n].ClearAsync());
        Task appended = ledger.AddAsync(new Cart { Reminders = 2 });

        await lattice.Nodes.RestartAsync(isDiskFull: false);

        await appended;
        Assert.Equal((2, 3), await ledger.GetAsync());
        await Assert.AllAsync(grains[6..], n => shop[n].SetAsync(new Order { Code = $"old-{n - 6}" }));
        Assert.Equal(new IndexCheck(6, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("code"));

        async Task<string> RecordsAsync() =>
            string.Join(
                '\n',
                await lattice
                    .Client.ScanPrefixAsync($"{shop.Service}/")
                    .Where(found => found.KeyText.Split('/')[1] is "state" or "unique-indexes" or "streams")
                    .Select(found => $"{found.KeyText} {found.Record.Revision}")
                    .ToListAsync()
            );
    }

    private static GrainId GrainOf(int number) => GrainId.Create("cart", $"{number}");
}
