using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Client.Tests;

public sealed class ClientConfigurationTests
{
    private readonly HostApplicationBuilder _builder = ClientServicesTests.NewApplication();

    [Fact]
    public void A_section_sets_all_options()
    {
        Set("Gateways:0", "10.0.0.1:30001");
        Set("Gateways:1", "10.0.0.2:30001");
        Set("ClusterName", "shop");
        Set("RequestTimeout", "00:00:20");
        Set("AttemptTimeout", "00:00:02");
        Set("MaxBatchRequests", "11");
        Set("MaxBatchBytes", "12");
        Set("CallsPerGroup", "13");
        Set("MaxWaitingRequests", "14");
        Set("Token", "secret");
        Set("ConnectOnStart", "true");
        Set("Tls:CertificateFile", "a.pem");
        Set("Tls:KeyFile", "a.key");
        Set("Tls:AuthorityFile", "ca.pem");

        LatticeClientOptions options = Read("Lattice");

        Assert.Equal(["10.0.0.1:30001", "10.0.0.2:30001"], options.Gateways);
        Assert.Equal(("shop", "secret", true), (options.ClusterName, options.Token, options.ConnectOnStart));
        Assert.Equal((20, 2), (options.RequestTimeout.TotalSeconds, options.AttemptTimeout.TotalSeconds));
        Assert.Equal(
            (11, 12, 13, 14),
            (options.MaxBatchRequests, options.MaxBatchBytes, options.CallsPerGroup, options.MaxWaitingRequests)
        );
        Assert.Equal(new LatticeTls("a.pem", "a.key", "ca.pem"), options.Tls);
    }

    [Fact]
    public void A_connection_string_names_the_gateways_and_the_cluster_reports_its_name()
    {
        Set("ConnectionString", "10.0.0.1:30001, 10.0.0.2:30001");
        _builder.Configuration["ConnectionStrings:shop"] = "10.0.0.1:30001,10.0.0.2:30001";

        foreach (string section in new[] { "Lattice", "ConnectionStrings:shop" })
        {
            LatticeClientOptions options = Read(section);
            Assert.Equal(["10.0.0.1:30001", "10.0.0.2:30001"], options.Gateways);
            Assert.Equal("", options.ClusterName);
        }
    }

    [Fact]
    public void Gateways_in_an_environment_variable_replace_those_of_a_file()
    {
        Set("Gateways:0", "10.0.0.1:30001");
        Set("Gateways", "10.0.0.2:30001,10.0.0.3:30001");

        LatticeClientOptions options = Read("Lattice");

        Assert.Equal(["10.0.0.2:30001", "10.0.0.3:30001"], options.Gateways);
        Assert.Equal("lattice", options.ClusterName);
    }

    [Theory]
    [InlineData("Gatways", "10.0.0.1:30001", "no setting 'Lattice:Gatways'")]
    [InlineData("LoggerFactory", "x", "no setting 'Lattice:LoggerFactory'")]
    [InlineData("Tls:Certificate", "a.pem", "no setting 'Lattice:Tls:Certificate'")]
    [InlineData("Tls:CertificateFile", "a.pem", "KeyFile")]
    [InlineData("MaxBatchBytes", "1 MiB", "'Lattice:MaxBatchBytes'")]
    [InlineData("RequestTimeout", "10", "'10' is no valid time for 'Lattice:RequestTimeout'")]
    public void An_unknown_or_invalid_setting_is_named(string name, string value, string message)
    {
        Set(name, value);

        Assert.Contains(message, Assert.Throws<ArgumentException>(() => Read("Lattice")).Message, StringComparison.Ordinal);
    }

    private void Set(string name, string value) => _builder.Configuration[$"Lattice:{name}"] = value;

    private LatticeClientOptions Read(string section)
    {
        HostApplicationBuilder application = ClientServicesTests.NewApplication();
        application.Services.AddLatticeClient(_builder.Configuration.GetSection(section));
        using IHost host = application.Build();
        return ClientServicesTests.OptionsOf(host);
    }
}
