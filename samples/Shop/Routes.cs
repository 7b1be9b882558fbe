using Lattice.Orleans;

namespace Shop;

/// <summary>What the page calls. Writes go to grains; most reads need none.</summary>
internal static class Routes
{
    private const int PageSize = 20;

    public static void MapShop(this WebApplication app)
    {
        app.MapPost("/carts/{customer}", (string customer, string item, IGrainFactory grains) =>
            grains.GetGrain<ICartGrain>(customer).AddAsync(item)
        );
        app.MapPost("/carts/{customer}/order", OrderAsync);
        app.MapGet("/customers/{customer}", CustomerAsync);
        app.MapPost("/customers/{customer}/erase", EraseAsync);
        app.MapGet("/report", Report.RunAsync);
        app.MapGet("/orders", OrdersAsync);
        app.MapGet("/orders/today", TodayAsync);
    }

    private static async Task<IResult> OrderAsync(string customer, string? coupon, IGrainFactory grains)
    {
        try
        {
            return await grains.GetGrain<ICartGrain>(customer).OrderAsync(coupon)
                ? Results.Ok()
                : Results.Text("The cart is empty.", statusCode: 409);
        }
        catch (OrleansException e) when (e.InnerException is UniqueIndexException)
        {
            return Results.Text("This coupon was used already.", statusCode: 409);
        }
    }

    private static async Task<IResult> CustomerAsync(string customer, IGrainFactory grains, LatticeGrainStates states)
    {
        StoredState<Cart>? cart = await states.ReadAsync<Cart>(grains.GetGrain<ICartGrain>(customer).GetGrainId());
        List<StoredState<Order>> orders = await states.By(OrderIndexes.Newest).FindByFirstAsync(customer).Take(PageSize).ToListAsync();
        int points = await grains.GetGrain<IPointsGrain>(customer).GetAsync();
        return Results.Ok(
            new
            {
                cart = cart?.State.Items ?? [],
                expires = cart?.ExpiresAt,
                orders = orders.Select(order => order.State),
                points,
            }
        );
    }

    private static async Task EraseAsync(string customer, IGrainFactory grains, LatticeGrainStates states, LatticeErasure erasure)
    {
        // First the cart, so that no further order is placed.
        await erasure.EraseAsync(
            [grains.GetGrain<ICartGrain>(customer).GetGrainId(), grains.GetGrain<IPointsGrain>(customer).GetGrainId()],
            [StreamId.Create("purchases", customer)]
        );
        List<GrainId> orders = await states.By(OrderIndexes.Newest).FindByFirstAsync(customer).Select(order => order.Grain).ToListAsync();
        foreach (GrainId[] some in orders.Chunk(100))
        {
            await erasure.EraseAsync(some, streams: []);
        }
    }

    private static async Task<IResult> OrdersAsync(string? after, LatticeGrainStates states)
    {
        List<StoredState<Order>> page = await states.ListAsync<Order>(after).Take(PageSize).ToListAsync();
        string? next = page.Count == PageSize ? page[^1].Position : null;
        return Results.Ok(new { orders = page.Select(order => order.State), next });
    }

    private static async Task<int> TodayAsync(LatticeGrainStates states) =>
        await states.By(OrderIndexes.Placed).FindRangeAsync(from: DateTime.UtcNow.Date).CountAsync();
}
