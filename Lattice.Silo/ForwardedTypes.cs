using System.Runtime.CompilerServices;
using Lattice.Silo.Configuration;

// Applications that were compiled with version 0.4.0 or older expect these types in this assembly.
[assembly: TypeForwardedTo(typeof(AiProvider))]
[assembly: TypeForwardedTo(typeof(AiSettings))]
[assembly: TypeForwardedTo(typeof(ClusterSettings))]
[assembly: TypeForwardedTo(typeof(ConsensusSettings))]
[assembly: TypeForwardedTo(typeof(HostPort))]
[assembly: TypeForwardedTo(typeof(HttpSecurity))]
[assembly: TypeForwardedTo(typeof(LatticePaths))]
[assembly: TypeForwardedTo(typeof(LimitSettings))]
[assembly: TypeForwardedTo(typeof(MembershipProvider))]
[assembly: TypeForwardedTo(typeof(MembershipSettings))]
[assembly: TypeForwardedTo(typeof(NodeSettings))]
[assembly: TypeForwardedTo(typeof(PeerSettings))]
[assembly: TypeForwardedTo(typeof(PerformanceSettings))]
[assembly: TypeForwardedTo(typeof(SecuritySettings))]
[assembly: TypeForwardedTo(typeof(StorageSettings))]
[assembly: TypeForwardedTo(typeof(TelemetrySettings))]
[assembly: TypeForwardedTo(typeof(TlsSettings))]
[assembly: TypeForwardedTo(typeof(VerificationSettings))]
