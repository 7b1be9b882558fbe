using System.CommandLine;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice completion SHELL</c>: prints a completion script.</summary>
internal static class CompletionCommand
{
    private static readonly string[] Shells = ["bash", "zsh", "fish", "pwsh"];

    public static Command Create(Shell shell)
    {
        var name = new Argument<string>("SHELL") { Description = "bash, zsh, fish or pwsh" };
        name.CompletionSources.Add(Shells);
        name.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && !Shells.Contains(given.Value))
            {
                result.AddError($"There is no completion for '{given.Value}'. Use bash, zsh, fish or pwsh.");
            }
        });
        var command = new Command("completion", "Prints a shell completion script. Its first lines say how to load it.") { name };
        command.SetAction(parsed => PrintAsync(shell, parsed.GetRequiredValue(name)));
        return command;
    }

    private static async Task PrintAsync(Shell shell, string name)
    {
        using Stream script = typeof(CompletionCommand).Assembly.GetManifestResourceStream($"lattice.{name}")!;
        using var reader = new StreamReader(script);
        await shell.Out.WriteAsync(await reader.ReadToEndAsync());
    }
}
