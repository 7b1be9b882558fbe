using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Silo.Records;

namespace Lattice.Cli.Applications;

/// <summary>Refuses to restore an application under its running silos. Their grains would keep newer states, and build on them.</summary>
internal sealed class RunningSilos(ILatticeClient client, TimeProvider time, TextWriter notices)
{
    private static readonly TimeSpan Polling = TimeSpan.FromMilliseconds(500);

    /// <summary>The announcement of a killed silo remains for a while. Only a running silo writes it again.</summary>
    /// <exception cref="CommandFailedException">A silo runs.</exception>
    public async Task RequireNoneAsync(string service, CancellationToken cancellation)
    {
        string name = ByteText.Escape(Encoding.UTF8.GetBytes(service));
        var records = new LayoutRecords(client, service);
        AnnouncedSilo[] first = await ReadAsync(records, cancellation);
        if (first is [])
        {
            return;
        }

        notices.WriteLine(
            $"lattice: Checking whether silos of '{name}' still run. That takes up to {SiloAnnouncement.TimeToLive.TotalSeconds} s."
        );
        long began = time.GetTimestamp();
        while (await ReadAsync(records, cancellation) is [_, ..] present)
        {
            if (
                present.ExceptBy(first.Select(IdentityOf), IdentityOf).Any()
                || time.GetElapsedTime(began) > 2 * SiloAnnouncement.TimeToLive
            )
            {
                string silos = string.Join(", ", present.Select(silo => silo.Address).Distinct());
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The application '{name}' has running silos: {silos}. Their grains would keep their newer states, "
                        + "and write on top of the restored ones. Stop all silos, or restore one grain with --grain, or add --force. "
                        + "Nothing was done."
                );
            }

            await Task.Delay(Polling, time, cancellation);
        }
    }

    private static (string Address, string Part, ulong Revision) IdentityOf(AnnouncedSilo silo) => (silo.Address, silo.Part, silo.Revision);

    private async Task<AnnouncedSilo[]> ReadAsync(LayoutRecords records, CancellationToken cancellation)
    {
        try
        {
            return await records.ReadSilosAsync(cancellation);
        }
        catch (LatticeAccessException)
        {
            notices.WriteLine("lattice: The token may not read all of the service, so running silos are not noticed.");
            return [];
        }
    }
}
