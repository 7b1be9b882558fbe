using System.Text;
using Lattice.Simulation.Clients;
using Product = Lattice.Grains.Requests;

namespace Lattice.Simulation.Library;

/// <summary>Converts between the commands of the history and those of the client library.</summary>
internal static class LibraryTypes
{
    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static Product.Command Convert(Command command) =>
        new([.. command.Conditions.Select(Convert)], [.. command.Operations.Select(Convert)]);

    public static CommandResult Convert(Product.CommandResult result) =>
        new(
            (CommandStatus)result.Status,
            result.Revision,
            [.. result.Records.Select(Convert)],
            result.Held,
            (int)result.Reason,
            result.Message
        );

    public static SeenRecord Convert(Product.LatticeRecord? record) =>
        record is null
            ? default
            : new SeenRecord(true, record.Revision, (ulong)(record.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0), record.Text);

    private static Product.Condition Convert(Condition condition) =>
        condition.Kind switch
        {
            ConditionKind.RevisionEquals => Product.Condition.HasRevision(Bytes(condition.Key), condition.Revision),
            ConditionKind.ValueEquals => Product.Condition.HasValue(Bytes(condition.Key), Bytes(condition.Value)),
            ConditionKind.Absent => Product.Condition.IsAbsent(Bytes(condition.Key)),
            _ => Product.Condition.Exists(Bytes(condition.Key)),
        };

    private static Product.Operation Convert(Operation operation) =>
        new((Product.OperationKind)operation.Kind, Bytes(operation.Key), Bytes(operation.Value), operation.TimeToLiveMs);
}
