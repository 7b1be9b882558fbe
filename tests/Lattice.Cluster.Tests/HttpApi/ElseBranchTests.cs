using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>The 'else' of a transaction in JSON, on a counter that another caller increments before every command.</summary>
public sealed class ElseBranchTests
{
    private readonly ILatticeClient _client = DispatchProxy.Create<ILatticeClient, BusyClient>();

    [Theory]
    [InlineData("\"found\":false", "increment")]
    [InlineData("\"revision\":\"1\"", "increment")]
    [InlineData("\"value\":\"none\"", "get")]
    public async Task It_runs_once_and_sees_the_record_that_the_comparison_reports(string comparison, string operation)
    {
        await ((BusyClient)_client).Real.IncrementAsync("busy");

        TransactionReport report = await RunAsync(comparison, operation);

        Assert.False(report.Succeeded);
        Assert.Equal("5", report.Compare![0].Value);
        Assert.Equal(operation == "get" ? "5" : "6", Assert.Single(report.Results).Value);
        Assert.Equal(report.Results[0].Value, (await ((BusyClient)_client).Real.GetAsync("busy"))!.Text);
    }

    [Fact]
    public async Task It_does_not_count_if_the_comparison_holds_at_its_moment()
    {
        TransactionReport report = await RunAsync("\"value\":\"4\"", "get");

        Assert.Equal("6", Assert.Single(report.Results).Value);
    }

    private async Task<TransactionReport> RunAsync(string comparison, string operation)
    {
        string json = $$$"""{"compare":[{"key":"busy",{{{comparison}}}}],"else":[{"{{{operation}}}":{"key":"busy"}}]}""";
        var transaction = Transaction.Of(TransactionInput.Parse(Encoding.UTF8.GetBytes(json)));
        return TransactionReport.Of(await transaction.RunAsync(_client, CancellationToken.None));
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class BusyClient : DispatchProxy
    {
        public ILatticeClient Real { get; } = new InMemoryLatticeClient();

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => ExecuteAsync((Command)args![0]!);

        private async Task<CommandResult> ExecuteAsync(Command command)
        {
            await Real.IncrementAsync("busy");
            return await Real.ExecuteAsync(command);
        }
    }
}
