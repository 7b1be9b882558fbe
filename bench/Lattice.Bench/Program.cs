using System.CommandLine;
using Lattice.Bench;

return await new RootCommand("Measures Lattice, alone and in comparison with its peers.")
{
    ReportCommand.Create(),
    CompareCommand.Create(),
    NewCommand.Create(),
    WideCommand.Create(),
    StartCommand.Create(),
    RecipesCommand.Create(),
    EtcdWatchCommand.Create(),
    HttpCommand.Create(),
    BackupCommand.Create(),
    ArchiveCommand.Create(),
    StandbyCommand.Create(),
    MirrorCommand.Create(),
    GrantsCommand.Create(),
    GrainsCommand.Create(),
    SerializerCommand.Create(),
    NeighboursCommand.Create(),
    OverloadCommand.Create(),
    WatchCommand.Create(),
    BalanceCommand.Create(),
    ScaleCommand.Create(),
    GroupsCommand.Create(),
    MachinesCommand.Create(),
    LargeCommand.Create(),
    LifeCommand.Create(),
    MemoryCommand.Create(),
    HiddenCommands.Load(),
    HiddenCommands.Light(),
    HiddenCommands.Silo(),
    HiddenCommands.DotNext(),
}
    .Parse(args)
    .InvokeAsync()
    .ConfigureAwait(false);
