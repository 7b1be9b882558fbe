using System.CommandLine;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice delete KEY</c> and <c>lattice delete --prefix PREFIX</c>.</summary>
internal static class DeleteCommand
{
    public static Command Create(Shell shell)
    {
        var key = new Argument<string?>("KEY") { Description = "The key", Arity = ArgumentArity.ZeroOrOne };
        var prefix = new Option<string?>("--prefix")
        {
            Description = "Delete all records whose keys have this prefix",
            HelpName = "PREFIX",
        };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        Command command = DataCommand.Create(
            shell,
            "delete",
            "Deletes a record, or all records with a prefix. Exit code 1 if there was none.",
            [key, prefix, yes],
            async (call, cancellation) =>
            {
                if (call.Parsed.GetValue(prefix) is { } begin)
                {
                    return await PrefixDeletion.RunAsync(call, call.Key(begin), call.Parsed.GetValue(yes), cancellation);
                }

                byte[] target = call.Key(call.Parsed.GetRequiredValue(key)!);
                bool deleted = await call.Client.DeleteAsync(target, cancellation);
                if (call.Json)
                {
                    await call.PrintAsync(RecordReport.Of(target) with { Deleted = deleted });
                }
                else if (deleted)
                {
                    call.Shell.Out.WriteLine("deleted");
                }
                else
                {
                    call.Shell.Error.WriteLine($"lattice: There is no record '{ByteText.Escape(target)}'; nothing was deleted.");
                }

                return deleted ? ExitCodes.Success : ExitCodes.Negative;
            }
        );
        command.Validators.Add(result =>
        {
            if (result.GetResult(key) is { Tokens.Count: > 0 } == result.GetResult(prefix) is not null)
            {
                result.AddError("Give a key, or --prefix PREFIX.");
            }
        });
        return command;
    }
}
