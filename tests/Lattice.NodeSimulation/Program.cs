using System.CommandLine;
using Lattice.NodeSimulation;
using Lattice.NodeSimulation.Archives.Life;
using Lattice.NodeSimulation.Disasters;
using Lattice.NodeSimulation.Scale;
using Lattice.NodeSimulation.Standbys;
using Lattice.NodeSimulation.Withdrawals;
using Lattice.Simulation;
using Lattice.Simulation.CommandLine;

SeedOptions seeds = new();
Option<string?> breakRule = new("--break") { Description = "Puts a former fault back, to check that the simulation detects it." };
breakRule.AcceptOnlyFromAmong(FormerFault.Names);
Option<bool> trace = new("--trace") { Description = "Prints a readable trace. For a single seed." };
Option<bool> all = new("--all") { Description = "Continues after a failed seed." };
Option<bool> archive = new("--archive")
{
    Description = "Gives every seed an archive, and adds all faults of disks, corruptions and upgrades.",
};

Option<bool> life = new("--archive-life") { Description = "Runs 60 days of an archive instead, with what befalls it in that time." };

Option<bool> disasters = new("--disasters") { Description = "Runs forced elections instead, after which the lost nodes return." };

Option<bool> standby = new("--standby") { Description = "Runs a primary and its standbys instead, which take over from each other." };
Option<bool> withdrawals = new("--withdrawals") { Description = "Runs recoveries instead, before which tokens were withdrawn." };
Option<int> scale = new("--scale") { Description = "Runs a cluster of this many nodes instead, in three zones, with ten groups each." };
scale.Validators.Add(result =>
{
    if (result.GetValueOrDefault<int>() is not (0 or (>= 12 and <= 102)) || result.GetValueOrDefault<int>() % 6 != 0)
    {
        result.AddError("--scale needs a multiple of 6 from 12 to 102.");
    }
});

RootCommand root = new("Runs one cluster of whole nodes per seed, with an operator who changes, backs up and restores it.")
{
    seeds.Count,
    seeds.Start,
    seeds.List,
    breakRule,
    trace,
    all,
    archive,
    life,
    disasters,
    standby,
    withdrawals,
    scale,
};
root.SetAction(result =>
    new SeedRunner(
        new SeedRunnerOptions
        {
            Project = "Lattice.NodeSimulation",
            Arguments =
                string.Concat(
                    ((Option<bool>[])[archive, life, disasters, standby, withdrawals])
                        .Where(result.GetValue)
                        .Select(option => $" {option.Name}")
                ) + (result.GetValue(scale) > 0 ? $" --scale {result.GetValue(scale)}" : ""),
            Execute = options =>
                result.GetValue(scale) > 0 ? new ScaleRun(result.GetValue(scale), options).Execute()
                : result.GetValue(life) ? ArchiveLife.Execute(options)
                : result.GetValue(disasters) ? DisasterRun.Execute(options)
                : result.GetValue(standby) ? StandbyRun.Execute(options)
                : result.GetValue(withdrawals) ? WithdrawalRun.Execute(options)
                : NodeRun.Execute(options, result.GetValue(archive)),
            Seeds = seeds.SeedsOf(result),
            ReportsEachSeed = seeds.ReportsEachSeed(result),
            Run = new RunOptions
            {
                Seed = result.GetValue(seeds.Start),
                Operations = 0,
                Break = result.GetValue(breakRule),
                Trace = result.GetValue(trace) ? Console.Out.WriteLine : null,
            },
            GoOn = result.GetValue(all),
            // A run needs the thread pool for itself.
            Parallel = 1,
        }
    ).Run()
);
return root.Parse(args).Invoke();
