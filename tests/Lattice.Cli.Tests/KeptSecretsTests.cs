using System.Runtime.Versioning;
using Lattice.Cli.Configuration;
using Lattice.Grains;
using Lattice.Silo.Configuration;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

public sealed class KeptSecretsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Full(Part.Linux)]
    [Promise]
    [SupportedOSPlatform("linux")]
    public void A_generated_configuration_with_a_password_is_closed_in_an_open_folder(bool replacesOpenFile)
    {
        using var folder = new TestFolder();
        string file = folder.File("node1.toml");
        File.SetUnixFileMode(folder.Path, File.GetUnixFileMode(folder.Path) | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);
        if (replacesOpenFile)
        {
            File.WriteAllText(file, "");
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.OtherRead);
        }

        var membership = new MembershipSettings(MembershipProvider.PostgreSql, "Host=db;Password=secret");
        GeneratedFile.Write(
            file,
            SettingsTemplate.Generate(1, SettingsTemplate.DefaultPeers(1), membership, new LatticePaths("/")),
            force: true
        );

        Assert.False(File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead));
    }

    [Theory]
    [InlineData(
        "Main memory of node 2 corrupted the record 'o'neil/7' and 2 more.",
        "Main memory of node 2 corrupted the record '…' and 2 more."
    )]
    [InlineData("All executed the same command on 'account/7'.", "All executed the same command on '…'.")]
    [InlineData("Group 3 violated the invariant 'one-leader-per-term'.", "Group 3 violated the invariant 'one-leader-per-term'.")]
    public void The_status_page_shows_no_key_of_an_incident_that_an_earlier_release_has_stored(string stored, string shown)
    {
        var incident = new Incident
        {
            Id = "1",
            At = DateTimeOffset.UnixEpoch,
            Group = 3,
            Kind = IncidentKind.Halt,
            Nodes = [2],
            Message = "",
            RootCause = stored,
        };

        Assert.Equal(shown, IncidentsReport.Of(new IncidentHistory { Incidents = [incident] }).Incidents[0].RootCause);
    }
}
