using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.State;

public sealed class LockedKeysTests
{
    [Fact]
    public void A_token_may_lock_only_as_many_keys_as_it_leaves_to_the_others()
    {
        var locked = new LockedKeys();
        for (int key = 1; key < StateLimits.MaxLockedKeys / 2; key++)
        {
            locked.Lock(Encoding.UTF8.GetBytes($"shop/{key}"), TransactionOf("shop"));
        }

        Assert.False(locked.ExceedsShare(WriteBatch.Encode([Prepare("shop")])));

        locked.Lock([.. "shop/last"u8], TransactionOf("shop"));

        Assert.True(locked.ExceedsShare(WriteBatch.Encode([Prepare("shop")])));
        Assert.False(locked.ExceedsShare(WriteBatch.Encode([Prepare("bank")])));

        locked.Unlock([.. "shop/last"u8]);

        Assert.False(locked.ExceedsShare(WriteBatch.Encode([Prepare("shop")])));
    }

    private static UInt128 TransactionOf(string token) => new(OwnerTag.Of(token).Mark(1), 1);

    private static Command Prepare(string token) =>
        new([], [Operation.Put(Encoding.UTF8.GetBytes($"{token}/next"), default)])
        {
            Step = new TransactionStep(TransactionPhase.Prepare, TransactionOf(token), []),
        };
}
