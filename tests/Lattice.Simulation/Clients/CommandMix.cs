using System.Globalization;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>Generates one client's commands and queries from what it last saw of each key.</summary>
internal sealed class CommandMix(int client, KeySpace keys, WorkloadOptions options, SeededRandom random)
{
    private readonly Dictionary<string, SeenRecord> _seen = new(StringComparer.Ordinal);
    private int _values;

    public void See(string key, SeenRecord record) => _seen[key] = record;

    public void See(Command command, CommandResult result)
    {
        if (result.Status == CommandStatus.ConditionFailed)
        {
            for (int i = 0; i < command.Conditions.Count; i++)
            {
                See(command.Conditions[i].Key, result.Records[i]);
            }

            return;
        }

        foreach (Operation operation in command.Operations)
        {
            if (operation.Kind == OperationKind.Put)
            {
                See(operation.Key, new SeenRecord(true, result.Revision, 0, operation.Value));
            }
            else if (operation.Kind == OperationKind.Delete)
            {
                See(operation.Key, default);
            }
        }
    }

    /// <summary>The last seen version of a key; absent if the key was never seen.</summary>
    public SeenRecord LastSeen(string key) => _seen.GetValueOrDefault(key);

    public Command NextCommand(uint unit)
    {
        GroupKeys own = keys.Of(unit);
        return random.Next(100) switch
        {
            < 25 => Put(random.Pick(own.Registers), 0),
            < 32 => new Command([], [new Operation(OperationKind.Delete, random.Pick(own.Registers))]),
            < 47 => Swap(random.Pick(own.Registers)),
            < 54 => Put(random.Pick(own.Expiring), (ulong)random.Between(50, 3_000)),
            < 72 => Count(random.Pick(own.Counters)),
            < 86 => WritePair(random.Pick(own.Pairs)),
            _ => Transfer(own.Accounts),
        };
    }

    public Query NextQuery(uint unit)
    {
        GroupKeys own = keys.Of(unit);
        return random.Next(100) switch
        {
            < 12 => new Query(own.AccountRange.From, own.AccountRange.To, 1_000),
            < 17 => new Query(own.All[random.Next(own.All.Count)], "", (uint)random.Between(1, 10)),
            _ => new Query(random.Pick(own.All)),
        };
    }

    /// <summary>Queries for both keys of a pair, which must return the same value.</summary>
    public IReadOnlyList<Query> PairQuery(uint unit) => [.. random.Pick(keys.Of(unit).Pairs).Select(key => new Query(key))];

    private Command Put(string key, ulong timeToLiveMs)
    {
        List<Operation> operations = [new Operation(OperationKind.Put, key, NewValue(), timeToLiveMs)];
        if (random.Chance(0.3))
        {
            operations.Insert(random.Next(2), new Operation(OperationKind.Get, key));
        }

        return new Command([], operations);
    }

    private Command Swap(string key)
    {
        SeenRecord seen = _seen.GetValueOrDefault(key);
        Condition condition = random.Next(4) switch
        {
            0 => new Condition(ConditionKind.Exists, key),
            1 when seen.Present => new Condition(ConditionKind.ValueEquals, key, Value: seen.Value),
            _ => Unchanged(key, seen),
        };
        bool delete = random.Chance(0.15);
        return new Command(
            [condition],
            [delete ? new Operation(OperationKind.Delete, key) : new Operation(OperationKind.Put, key, NewValue())]
        );
    }

    private Command Count(string key)
    {
        SeenRecord seen = _seen.GetValueOrDefault(key);
        int count = seen.Present ? Number(seen.Value) : 0;
        return new Command([Unchanged(key, seen)], [new Operation(OperationKind.Put, key, Tagged(count + 1))]);
    }

    private Command WritePair(string[] pair)
    {
        string value = NewValue();
        return new Command([], [.. pair.Select(key => new Operation(OperationKind.Put, key, value))]);
    }

    private Command Transfer(IReadOnlyList<string> accounts)
    {
        string from = random.Pick(accounts);
        string to = random.Pick(accounts);
        SeenRecord source = _seen.GetValueOrDefault(from);
        SeenRecord target = _seen.GetValueOrDefault(to);
        if (!source.Present || !target.Present || string.Equals(from, to, StringComparison.Ordinal))
        {
            // The first client creates all accounts in one transaction.
            return new Command(
                [.. accounts.Select(a => new Condition(ConditionKind.Absent, a))],
                [.. accounts.Select(a => new Operation(OperationKind.Put, a, Tagged(GroupKeys.Money / accounts.Count)))]
            );
        }

        int amount = random.Between(0, Math.Max(0, Number(source.Value)));
        return new Command(
            [Unchanged(from, source), Unchanged(to, target)],
            [
                new Operation(OperationKind.Put, from, Tagged(Number(source.Value) - amount)),
                new Operation(OperationKind.Put, to, Tagged(Number(target.Value) + amount)),
            ]
        );
    }

    private static Condition Unchanged(string key, SeenRecord seen) =>
        seen.Present ? new Condition(ConditionKind.RevisionEquals, key, seen.Revision) : new Condition(ConditionKind.Absent, key);

    /// <summary>The number at the start of a counter's or an account's value.</summary>
    public static int Number(string value) =>
        int.Parse(value.AsSpan(0, value.IndexOf('|', StringComparison.Ordinal)), CultureInfo.InvariantCulture);

    private string NewValue()
    {
        string value = string.Create(CultureInfo.InvariantCulture, $"v{client}.{++_values}");
        return random.Chance(options.LargeValues) ? value.PadRight(options.LargeValueSize, '.') : value;
    }

    private string Tagged(int number) => string.Create(CultureInfo.InvariantCulture, $"{number}|{client}.{++_values}");
}
