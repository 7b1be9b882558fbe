using System.CommandLine;

namespace Lattice.Bench;

/// <summary>Options shared by several commands.</summary>
internal static class BenchOptions
{
    /// <summary>An option for an integer of at least 1.</summary>
    public static Option<int> Positive(string name, string description, int usual)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(r =>
        {
            if (r.GetValueOrDefault<int>() < 1)
            {
                r.AddError($"{name} has to be at least 1.");
            }
        });
        return option;
    }

    public static Option<int> FirstWarmUp() =>
        Positive("--first-warm-up", "Unmeasured seconds of load before the first round of each peer, for .NET's JIT compiler", 20);

    public static Option<bool> Secured() => new("--secured") { Description = "Lattice with tokens and mutual TLS, etcd with mutual TLS" };

    public static Option<string> Binary() =>
        new("--lattice") { Description = "The published binary", DefaultValueFactory = _ => "artifacts/lattice/lattice" };

    /// <summary>Writes a result to the file, if one is given.</summary>
    public static Task WriteAsync(string? file, string content, CancellationToken cancellation) =>
        file is null ? Task.CompletedTask : File.WriteAllTextAsync(file, content, cancellation);

    /// <summary>An option for comma-separated integers.</summary>
    public static Option<int[]> Numbers(string name, string description, int least, params int[] usual) =>
        new(name)
        {
            Description = $"{description}, comma-separated",
            DefaultValueFactory = _ => usual,
            CustomParser = result =>
            {
                string[] words = [.. result.Tokens.SelectMany(token => Words(token.Value))];
                if (words.FirstOrDefault(word => !int.TryParse(word, out int number) || number < least) is { } wrong)
                {
                    result.AddError($"{name}: '{wrong}' is not an integer of at least {least}.");
                    return [];
                }

                return [.. words.Select(int.Parse)];
            },
        };

    /// <summary>Splits a comma-separated list.</summary>
    public static string[] Words(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Accepts only these words, separated by commas.</summary>
    public static void AcceptWords(this Option<string> option, IEnumerable<string> known)
    {
        List<string> all = [.. known];
        option.Validators.Add(r =>
        {
            string[] wrong = [.. Words(r.GetValueOrDefault<string>()).Except(all)];
            if (wrong.Length > 0)
            {
                r.AddError($"{option.Name}: there is no {string.Join(", ", wrong)}; there are {string.Join(", ", all)}.");
            }
        });
    }
}
