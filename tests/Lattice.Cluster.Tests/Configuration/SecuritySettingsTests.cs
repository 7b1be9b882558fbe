using Lattice.Embedded.Configuration;
using Lattice.Silo.Analysis;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Configuration;

/// <summary>Warnings and errors about <c>[security]</c>, and about its absence.</summary>
public sealed class SecuritySettingsTests
{
    private const string Tokens = "tokens_file = \"/t\"\ncluster_secret_file = \"/s\"\n";
    private const string Tls = "tls_certificate = \"/c\"\ntls_key = \"/k\"\ntls_ca = \"/a\"\n";

    private static readonly LatticePaths Paths = new("/somewhere");

    [Fact]
    public void Without_the_section_there_is_no_authentication_and_no_warning_on_loopback()
    {
        SettingsResult read = Read("127.0.0.1", "");
        Assert.Equal(new SecuritySettings("", "", "", null, HttpSecurity.Plain), read.Settings!.Security);
        Assert.Empty(read.Warnings);
    }

    [Theory]
    [InlineData("0.0.0.0", "", true)]
    [InlineData("[::]", "", true)]
    [InlineData("0.0.0.0", $"[security]\n{Tls}", true)]
    [InlineData("127.0.0.1", "[network]\ngateway_on_all_addresses = true", true)]
    [InlineData("127.0.0.1", "[http]\naddress = \"10.0.0.1:8101\"", true)]
    [InlineData("127.0.0.1", "[etcd]\naddress = \"0.0.0.0:2379\"", true)]
    [InlineData("127.0.0.1", "[metrics]\naddress = \"0.0.0.0:9001\"", false)]
    [InlineData("localhost", "", false)]
    [InlineData("0.0.0.0", "[security]\ninsecure = true", false)]
    [InlineData("0.0.0.0", $"[security]\n{Tokens}", false)]
    public void A_node_without_tokens_is_refused_if_other_machines_reach_its_records(string gateway, string tables, bool isRefused) =>
        Assert.Equal(isRefused, Exposure.FindRefusal(Read(gateway, tables).Settings!) is not null);

    [Theory]
    [InlineData("insecure = true\n", 1, "The cluster is insecure")]
    [InlineData(Tokens, 1, "unencrypted")]
    [InlineData($"{Tokens}{Tls}insecure = true\n", 1, "has no effect")]
    [InlineData(Tokens + Tls, 0, "")]
    public void Public_addresses_without_tokens_or_TLS_cause_a_warning(string section, int warnings, string about)
    {
        SettingsResult read = Read("0.0.0.0", $"[security]\n{section}");
        Assert.Empty(read.Errors);
        Assert.Equal(warnings, read.Warnings.Count);
        Assert.All(read.Warnings, w => Assert.Contains(about, w, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("tokens_file = \"/t\"\n", "security.cluster_secret_file")]
    [InlineData("tls_certificate = \"/c\"\ntls_key = \"/k\"\n", "security.tls_ca")]
    [InlineData("http = \"tls\"\n", "security.http")]
    public void Ineffective_security_settings_are_refused(string section, string key) =>
        Assert.Contains(Read("127.0.0.1", $"[security]\n{section}").Errors, e => e.Key == key);

    [Fact]
    public void Printed_settings_contain_only_the_file_names_of_secrets()
    {
        string printed = SettingsPrinter.Print(Read("127.0.0.1", $"[security]\ntokens_file = \"/t\"\n{Tls}").Settings!);
        Assert.Contains("tokens_file = \"/t\"", printed, StringComparison.Ordinal);
        Assert.Contains("tls_key = \"/k\"", printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(MembershipProvider.PostgreSql, "Host=db;Password=secret;Username=u")]
    [InlineData(MembershipProvider.PostgreSql, "Host=db;PWD = 'sec;secret'")]
    [InlineData(MembershipProvider.PostgreSql, "Host=db;psw=secret")]
    [InlineData(MembershipProvider.PostgreSql, "Host=db;Password=\"a\"\"b;secret\"")]
    [InlineData(MembershipProvider.PostgreSql, "Host=db;SSL Password=secret")]
    [InlineData(MembershipProvider.Sqlite, "Data Source=/m.db;Password='x;secret'")]
    public void Passwords_are_hidden_in_every_spelling_of_the_option(MembershipProvider provider, string connection)
    {
        string shown = ConnectionText.WithoutSecrets(new MembershipSettings(provider, connection));
        Assert.DoesNotContain("secret", shown, StringComparison.Ordinal);
        Assert.Contains("***", shown, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(AiProvider.Ollama, null, true)]
    [InlineData(AiProvider.OpenAi, "http://127.0.0.1:8000/v1", true)]
    [InlineData(AiProvider.OpenAi, null, false)]
    [InlineData(AiProvider.Anthropic, null, false)]
    [InlineData(AiProvider.Ollama, "http://models.example:11434", false)]
    public void Only_a_local_language_model_may_receive_values(AiProvider provider, string? endpoint, bool may) =>
        Assert.Equal(
            may,
            new LanguageModel(
                new AiSettings(provider, endpoint is null ? null : new Uri(endpoint), "model", "", TimeSpan.FromSeconds(1))
            ).IsOnThisMachine
        );

    private static SettingsResult Read(string gatewayHost, string section) =>
        SettingsFile.Parse(
            $"""
            [[cluster.peers]]
            id = 1
            address = "127.0.0.1:5001"
            gateway = "{gatewayHost}:30001"
            {section}
            """,
            "/etc/lattice/node1.toml",
            1,
            Paths
        );
}
