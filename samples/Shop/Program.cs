using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddLatticeClient("lattice");
builder.UseOrleans(silo =>
{
    silo.UseLatticeClustering().UseLatticeReminderService().AddLatticeGrainStorage("PubSubStore").AddLatticeStreams("events");
    silo.AddLatticeLogConsistencyProviderAsDefault();
    silo.AddLatticeGrainStorageAsDefault(o =>
    {
        o.Index<Order>("customer", order => order.Customer);
        o.Index<Order>("placed", order => order.Placed);
        o.Index<Order>("coupon", order => order.Coupon, unique: true);
        o.Expire<Cart>(TimeSpan.FromDays(1));
        o.Compress = true;
    });
});

WebApplication app = builder.Build();
app.UseDefaultFiles().UseStaticFiles();
app.MapHealthChecks("/health");
app.MapShop();
await app.RunAsync();
