using System.Xml.Linq;
using Lattice.Client;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Lattice.AspNetCore;

/// <summary>The key ring of data protection, with one record for each element. The interface is synchronous, and rarely called.</summary>
internal sealed class LatticeXmlRepository(ILatticeClient client, KeyRingOwner owner) : IXmlRepository
{
    // An unreadable element fails the call: it may be a revocation.
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        owner.RequireOwnAsync(client).GetAwaiter().GetResult();
        IEnumerable<XElement> stored = client.ScanAsync().ToBlockingEnumerable().Select(found => XElement.Parse(found.Record.Text));
        return [.. stored.Where(element => !KeyRingOwner.IsClaim(element))];
    }

    // Friendly names need not be unique, and no element may replace another.
    public void StoreElement(XElement element, string friendlyName) =>
        client.PutAsync($"{Guid.CreateVersion7():N}", element.ToString(SaveOptions.DisableFormatting)).GetAwaiter().GetResult();
}
