using System.Buffers;
using System.CommandLine;
using System.IO.Pipelines;
using System.Text.Json;
using Lattice.Cli.Import;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using static Lattice.Cli.Commands.GrainArguments;

namespace Lattice.Cli.Commands;

/// <summary>The commands of <c>lattice grains</c> that need the application's classes, so that one of its silos does the work.</summary>
internal static class SiloCommands
{
    private const int MaxStateBytes = 16 << 20;

    // The answer is one record, and a grain's id can have a kilobyte.
    private const int MaxGrains = 900;

    public static Command Edit(Shell shell)
    {
        var arguments = new GrainArguments();
        var file = new Argument<string>("FILE") { Description = "The whole new state, as 'grains show' prints it; - reads standard input" };
        var revision = new Option<ulong>("--revision")
        {
            Description = "The revision that 'grains show' has printed",
            HelpName = "R",
            Required = true,
        };
        return DataCommand.Create(
            shell,
            "edit",
            "Replaces a state if it still has a revision, updates its indexes, and deactivates the grain. A silo has to run.",
            [.. arguments.All, file, revision],
            async (call, cancellation) =>
            {
                byte[] state = await ReadStateAsync(shell, call.Parsed.GetRequiredValue(file), cancellation);
                StateGroup group = (await arguments.FindAsync(call, cancellation)).Group;
                if (group.Folder != Folders.States)
                {
                    throw new CommandFailedException(
                        ExitCodes.Negative,
                        $"A {group.Kind} cannot be edited. Correct it with a call of the grain."
                    );
                }

                string key = arguments.Parse(call.Parsed).Key;
                var edit = new EditRequest(group.State, group.Type, key, call.Parsed.GetValue(revision), state);
                SiloAnswer answer = await AskAsync(call, group.Service, new SiloRequest(Edit: edit), cancellation);
                shell.Out.WriteLine(
                    call.Json ? (GrainReport.Of(group, key) with { Revision = answer.Revision }).ToJson() : $"revision {answer.Revision}"
                );
                if ((answer.Warning ?? await ReleaseInAllSetsAsync(call, group, key, cancellation)) is { } warning)
                {
                    shell.Error.WriteLine($"lattice: {Line(warning)}");
                }

                return ExitCodes.Success;
            },
            DataOptions.Json
        );
    }

    public static Command Find(Shell shell)
    {
        var index = new IndexArguments();
        var value = new Argument<string>("VALUE") { Description = "The value. Case matters" };
        return DataCommand.Create(
            shell,
            "find",
            $"Prints the grains that have a value in an index, at most {MaxGrains}. Exit code 1 if there is none. A silo has to run.",
            [.. index.All, value],
            async (call, cancellation) =>
            {
                string[] grains = (await index.AskAsync(call, call.Parsed.GetRequiredValue(value), cancellation)).Grains!;
                foreach (string grain in grains.Take(MaxGrains))
                {
                    shell.Out.WriteLine(Line(grain));
                }

                if (grains.Length is 0 or > MaxGrains)
                {
                    shell.Error.WriteLine(grains is [] ? "lattice: No grain has this value." : "lattice: Further grains have this value.");
                }

                return grains is [] ? ExitCodes.Negative : ExitCodes.Success;
            },
            DataOptions.None
        );
    }

    public static Command CheckIndex(Shell shell)
    {
        var index = new IndexArguments();
        return DataCommand.Create(
            shell,
            "check-index",
            "Compares an index with all states, and corrects it. Exit code 1 if it lacked a state. A silo has to run.",
            index.All,
            async (call, cancellation) =>
            {
                IndexCheckReport check = (await index.AskAsync(call, value: null, cancellation)).Check!;
                shell.Out.WriteLine(
                    call.Json
                        ? JsonSerializer.Serialize(check, CliJson.Lines.IndexCheckReport)
                        : $"{check.States} states, {check.Missing} missing entries added, "
                            + $"{check.Stale} stale entries deleted, {check.Duplicates} duplicates"
                );
                return check.Missing + check.Duplicates == 0 ? ExitCodes.Success : ExitCodes.Negative;
            },
            DataOptions.Json
        );
    }

    /// <summary>The silo of an edit reaches only the activation in its own set. Returns a warning if another one may be left.</summary>
    private static async Task<string?> ReleaseInAllSetsAsync(
        DataInvocation call,
        StateGroup group,
        string key,
        CancellationToken cancellation
    )
    {
        AnnouncedSilo[] silos = await new LayoutRecords(call.Client, group.Service).ReadSilosAsync(cancellation);
        string[] sets = [.. silos.Select(silo => silo.Cluster).Distinct()];
        if (sets.Length < 2)
        {
            return null;
        }

        var requests = new SiloRequests(call.Client, group.Service, TimeProvider.System);
        var release = new SiloRequest(Release: new ReleaseRequest([], [], [$"{group.Type}/{key}"]));
        string?[] causes = await Task.WhenAll(sets.Select(set => requests.TryReleaseAsync(release with { Set = set }, cancellation)));
        return causes.OfType<string>().FirstOrDefault() is { } cause ? $"{EditRequest.StillActive} {cause}" : null;
    }

    /// <summary>An editor may have saved the state as UTF-16, or with a byte order mark.</summary>
    private static async Task<byte[]> ReadStateAsync(Shell shell, string file, CancellationToken cancellation)
    {
        PipeReader input = Utf8Input.Open(file == "-" ? shell.OpenInput() : File.OpenRead(file));
        byte[] state = (await input.ReadAtLeastAsync(MaxStateBytes + 1, cancellation)).Buffer.ToArray();
        if (state.Length > MaxStateBytes || Utf8Input.IsDamaged(state))
        {
            throw new CommandFailedException(ExitCodes.Negative, "The new state is no UTF-8 text of at most 16 MiB. Nothing was changed.");
        }

        try
        {
            JsonDocument
                .Parse(state, new JsonDocumentOptions { MaxDepth = PlainJson.MaxDepth, AllowDuplicateProperties = false })
                .Dispose();
            return state.AsSpan().Trim(" \t\r\n"u8).ToArray();
        }
        catch (JsonException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The new state is no JSON. Nothing was changed. {e.Message}", e);
        }
    }

    private static async Task<SiloAnswer> AskAsync(
        DataInvocation call,
        string service,
        SiloRequest request,
        CancellationToken cancellation
    ) =>
        await new SiloRequests(call.Client, service, TimeProvider.System).AskAsync(request, cancellation) switch
        {
            null => throw new CommandFailedException(
                ExitCodes.Unavailable,
                "No silo has taken the request. Nothing was changed. "
                    + "Start one that has the grain's class, and LatticeKv.Orleans 0.7.0 or later."
            ),
            { Error: { } error } => throw new CommandFailedException(ExitCodes.Negative, Line(error)),
            var answer => answer,
        };

    private sealed class IndexArguments
    {
        private readonly Argument<string> _service = new("SERVICE") { Description = ServiceHelp };
        private readonly Argument<string> _index = new("INDEX")
        {
            Description = "Name of the index; CLASS.NAME or STORAGE.CLASS.NAME if several have it",
        };

        public Symbol[] All => [_service, _index];

        public async Task<SiloAnswer> AskAsync(DataInvocation call, string? value, CancellationToken cancellation)
        {
            (string service, string name) = (call.Parsed.GetRequiredValue(_service), call.Parsed.GetRequiredValue(_index));
            Layout layout = await ApplicationsCommand.ReadLayoutAsync(call, service, cancellation);
            IndexRequest[] all =
            [
                .. layout
                    .Indexes.Where(index => index.Phase != IndexPhase.Dropped)
                    .Select(index => new IndexRequest(index.Storage, index.TypeName, index.Name, value, MaxGrains + 1))
                    .Distinct(),
            ];
            if (Array.FindAll(all, index => NamesOf(index).Contains(name)) is not [var only])
            {
                string known = all is [] ? "none" : string.Join(", ", all.Select(index => NamesOf(index)[^1]));
                throw new CommandFailedException(
                    ExitCodes.Usage,
                    Line($"'{name}' does not name exactly one index. The application has: {known}.")
                );
            }

            return await SiloCommands.AskAsync(call, service, new SiloRequest(Index: only), cancellation);
        }

        private static string[] NamesOf(IndexRequest index) =>
            [index.Name, $"{index.Class}.{index.Name}", $"{index.Storage}.{index.Class}.{index.Name}"];
    }
}
