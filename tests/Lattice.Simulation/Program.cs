using System.CommandLine;
using Lattice.Simulation;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.CommandLine;
using Lattice.Simulation.Faults;

SeedOptions seeds = new();
Option<int> operations = new("--operations") { Description = "Commands and queries per seed.", DefaultValueFactory = _ => 2_000 };
Option<int?> nodes = new("--nodes") { Description = "Nodes per cluster; by default drawn from the seed." };
Option<string?> breakRule = new("--break")
{
    Description =
        "Breaks a rule on purpose, to check that the simulation detects it: "
        + string.Join("; ", DeliberateBreak.All.Select(b => $"{b.Name} ({b.What})")),
};
breakRule.AcceptOnlyFromAmong([.. DeliberateBreak.All.Select(b => b.Name)]);
Option<bool> oldData = new("--old-data") { Description = "Begins at a feature level from 1 to 5, which the upgrade raises." };
Option<bool> corrupt = new("--corrupt") { Description = "Corrupts memory and disks, and checks that the nodes detect it." };
Option<string?> only = new("--only") { Description = "With --corrupt: the only kind of corruption, named as in the summary." };
only.AcceptOnlyFromAmong([.. CorruptionFaults.All.Select(fault => fault.Name)]);
Option<string[]> without = new("--without") { Description = "Omits a kind of fault. Can be repeated.", HelpName = "fault" };
without.AcceptOnlyFromAmong([.. FaultFilter.Names]);
Option<int?> faults = new("--faults") { Description = "Injects only the first so many faults." };
Option<bool> shrink = new("--shrink") { Description = "Reduces the first failed seed to few faults and operations." };
Option<bool> trace = new("--trace") { Description = "Prints a readable trace. For a single seed." };
Option<bool> all = new("--all") { Description = "Continues after a failed seed." };
Option<int> parallel = new("--parallel") { Description = "Number of seeds to run concurrently.", DefaultValueFactory = _ => 2 };

RootCommand root = new("Runs one simulated cluster per seed and checks the results of its clients.")
{
    seeds.Count,
    seeds.Start,
    seeds.List,
    operations,
    nodes,
    breakRule,
    oldData,
    corrupt,
    only,
    without,
    faults,
    shrink,
    trace,
    all,
    parallel,
};
root.SetAction(result =>
    new SeedRunner(
        new SeedRunnerOptions
        {
            Seeds = seeds.SeedsOf(result),
            ReportsEachSeed = seeds.ReportsEachSeed(result),
            Run = new RunOptions
            {
                Seed = result.GetValue(seeds.Start),
                Operations = result.GetValue(operations),
                Nodes = result.GetValue(nodes),
                Break = result.GetValue(breakRule),
                HasOldData = result.GetValue(oldData),
                Corrupts = result.GetValue(corrupt),
                OnlyCorruption = result.GetValue(only),
                Without = result.GetValue(without) ?? [],
                MaxFaults = result.GetValue(faults),
                Trace = result.GetValue(trace) ? Console.Out.WriteLine : null,
            },
            Shrinks = result.GetValue(shrink),
            GoOn = result.GetValue(all),
            Parallel = result.GetValue(parallel),
        }
    ).Run()
);
return root.Parse(args).Invoke();
