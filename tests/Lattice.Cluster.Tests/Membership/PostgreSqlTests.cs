namespace Lattice.Cluster.Tests.Membership;

[CollectionDefinition(Name)]
public sealed class PostgreSqlTests : ICollectionFixture<PrivatePostgreSql>
{
    public const string Name = "PostgreSQL";
}
