using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddLatticeClient("lattice");
builder.UseOrleans(silo =>
{
    silo.UseLatticeClustering().UseLatticeReminderService().AddLatticeGrainStorage("PubSubStore").AddLatticeStreams("events");
    silo.AddLatticeLogConsistencyProviderAsDefault();
    silo.AddLatticeGrainStorageAsDefault(o =>
    {
        o.AddIndex(OrderIndexes.Coupon).AddIndex(OrderIndexes.Placed).AddIndex(OrderIndexes.Newest);
        o.Expire<Cart>(TimeSpan.FromDays(1));
        o.Compress = true;
    });
});

WebApplication app = builder.Build();
app.UseDefaultFiles().UseStaticFiles();
app.MapHealthChecks("/health");
app.MapShop();
await app.RunAsync();
