using Lattice.Orleans.States;

namespace Lattice.Orleans.Moves;

/// <summary>Orleans' Redis providers use the keys <c>SERVICE/state/TYPE/KEY/STATE</c> and <c>SERVICE/reminders</c>.</summary>
internal sealed class RedisStore(IAsyncEnumerable<string> keys) : FormerStore
{
    internal override IAsyncEnumerable<FormerItem> ListAsync(string service, MovedKinds kinds, CancellationToken cancellation) =>
        keys.Select(key => Parse(key, service, kinds)).OfType<FormerItem>();

    private static FormerItem? Parse(string key, string service, MovedKinds kinds)
    {
        if (key == $"{service}/reminders")
        {
            return new FormerItem.Reminders();
        }

        string prefix = $"{service}/state/";
        if (!key.StartsWith(prefix, StringComparison.Ordinal))
        {
            // Orleans' membership and grain directory need no copy.
            bool isOfSilos =
                key.StartsWith($"{service}/members/", StringComparison.Ordinal) || key.Split('/') is [_, "directory", _, _, ..];
            return isOfSilos ? null : new FormerItem.Other();
        }

        string rest = key[prefix.Length..];
        StateKind? kind = kinds
            .Of(GrainType.Create(rest.Split('/')[0]))
            .Where(kind => rest.EndsWith($"/{kind.Name}", StringComparison.Ordinal))
            .MaxBy(kind => kind.Name.Length);
        return kind is not null && GrainId.TryParse(rest[..^(kind.Name.Length + 1)], out GrainId grain)
            ? new FormerItem.State(new StateId(kind.Name, grain))
            : new FormerItem.Unknown(key);
    }
}
