using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.State;

/// <summary>The records of idempotency keys.</summary>
public sealed class ReceiptTests : IDisposable
{
    private static readonly byte[] Receipt = SystemKeys.Receipt(OwnerTag.Of("shop"), 7);

    private readonly StateFixture _group = new();

    public void Dispose() => _group.Dispose();

    // Version 0.5.0 rejects the key as reserved, so every replica has to do that while one of that version may run.
    [Theory]
    [InlineData(5, 1, RefusalReason.Malformed)]
    [InlineData(6, 1, RefusalReason.None)]
    [InlineData(6, (1 << 20) + 1, RefusalReason.ValueTooLarge)]
    public void A_receipt_needs_its_feature_level_and_has_the_limit_of_a_value(int level, int bytes, RefusalReason expected)
    {
        _group.Level = level;

        Assert.Equal(expected, Execute(Operation.Put(Receipt, new byte[bytes], TimeSpan.FromHours(1))).Reason);
    }

    private CommandResult Execute(Operation operation) => Send(new Command([], [operation]) { Step = TransactionStep.Execute });

    private CommandResult Send(Command command) => Assert.Single(_group.WriteRaw(WriteBatch.Encode([command])));
}
