using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Membership;

[Collection(PostgreSqlTests.Name)]
[Full(Part.Membership)]
[Promise]
public sealed class PostgreSqlMembershipTests(PrivatePostgreSql server) : MembershipTableSpecification
{
    protected override MembershipSettings NewDatabase() => new(MembershipProvider.PostgreSql, server.NewDatabase());
}
