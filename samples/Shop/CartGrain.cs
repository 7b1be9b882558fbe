namespace Shop;

[GenerateSerializer, Alias("shop.cart")]
public sealed record Cart(Guid Order, IReadOnlyList<string> Items);

[Alias("shop.cart-grain")]
public interface ICartGrain : IGrainWithStringKey
{
    [Alias("add")]
    Task AddAsync(string item);

    /// <summary>Returns false if the cart is empty.</summary>
    [Alias("order")]
    Task<bool> OrderAsync(string? coupon);
}

internal sealed class CartGrain([PersistentState("cart")] IPersistentState<Cart> cart) : Grain, ICartGrain
{
    public Task AddAsync(string item)
    {
        // The cart has the id of its order, so ordering it again after a failure gives no second one.
        cart.State = cart.RecordExists
            ? cart.State with
            {
                Items = cart.State.Items.Append(item).ToList(),
            }
            : new Cart(Guid.NewGuid(), new List<string> { item });
        return cart.WriteStateAsync();
    }

    public async Task<bool> OrderAsync(string? coupon)
    {
        if (!cart.RecordExists)
        {
            return false;
        }

        await GrainFactory
            .GetGrain<IOrderGrain>(cart.State.Order)
            .PlaceAsync(new Order(this.GetPrimaryKeyString(), cart.State.Items, coupon, DateTime.UtcNow));
        await cart.ClearStateAsync();
        return true;
    }
}
