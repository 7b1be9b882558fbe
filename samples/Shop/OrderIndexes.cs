using Lattice.Orleans;

namespace Shop;

internal static class OrderIndexes
{
    public static readonly GrainIndex<Order, string> Coupon = new("coupon", order => order.Coupon) { IsUnique = true };
    public static readonly GrainIndex<Order, DateTime> Placed = new("placed", order => order.Placed);
    public static readonly GrainIndex<Order, (string, DateTime)> Newest = new("newest", order => (order.Customer, order.Placed))
    {
        IsDescending = true,
    };
}
