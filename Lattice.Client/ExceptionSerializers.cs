using Lattice.Client;

// The client's exceptions can leave a grain, and their assembly does not know Orleans.
[assembly: GenerateCodeForDeclaringAssembly(typeof(LatticeException))]
