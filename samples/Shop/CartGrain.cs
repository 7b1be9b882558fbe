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
        Cart before = cart.RecordExists ? cart.State : new Cart(Guid.NewGuid(), []);
        cart.State = before with { Items = before.Items.Append(item).ToList() };
        return cart.WriteStateAsync();
    }

    public async Task<bool> OrderAsync(string? coupon)
    {
        // A failed write may have left a cart in memory that is not stored.
        await cart.ReadStateAsync();
        if (!cart.RecordExists)
        {
            return false;
        }

        coupon = string.IsNullOrWhiteSpace(coupon) ? null : coupon.Trim().ToUpperInvariant();
        var wanted = new Order(this.GetPrimaryKeyString(), cart.State.Items, coupon, DateTime.UtcNow);
        Order stored = await GrainFactory.GetGrain<IOrderGrain>(cart.State.Order).PlaceAsync(wanted);
        if (stored.Items.Count < wanted.Items.Count)
        {
            // An earlier attempt has ordered the first items.
            cart.State = new Cart(Guid.NewGuid(), wanted.Items.Skip(stored.Items.Count).ToList());
            await cart.WriteStateAsync();
            return await OrderAsync(coupon == stored.Coupon ? null : coupon);
        }

        await cart.ClearStateAsync();
        return true;
    }
}
