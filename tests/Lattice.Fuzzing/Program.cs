using Lattice.Fuzzing;
using Lattice.Fuzzing.Targets;
using SharpFuzz;

if (args.Length < 2 || !FuzzTargets.All.TryGetValue(args[1], out IFuzzTarget? target))
{
    return Usage();
}

switch (args)
{
    case ["examples", _, string folder]:
        foreach ((int number, byte[] example) in target.Examples().Index())
        {
            File.WriteAllBytes(Path.Combine(folder, $"example-{number}"), example);
        }

        return 0;
    case ["check", _, string file]:
        Console.WriteLine(target.Check(File.ReadAllBytes(file)) ? "accepted" : "rejected");
        return 0;
    case ["fuzz", _]:
        // Out of process, so that the fuzzer goes on after an input has hung the parser or overflowed its stack.
        Fuzzer.OutOfProcess.Run(stream =>
        {
            using var input = new MemoryStream();
            stream.CopyTo(input);
            target.Check(input.ToArray());
        });
        return 0;
    default:
        return Usage();
}

static int Usage()
{
    Console.Error.WriteLine("Usage: examples TARGET FOLDER | check TARGET FILE | fuzz TARGET");
    Console.Error.WriteLine($"Targets: {string.Join(", ", FuzzTargets.All.Keys)}");
    return 64;
}
