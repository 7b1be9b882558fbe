using Lattice.Client;

await using LatticeClient lattice = await LatticeClient.ConnectAsync("127.0.0.1:30001,127.0.0.1:30002");

ulong revision = await lattice.PutAsync("order/7", "open");
CompareAndSetResult change = await lattice.CompareAndSetAsync("order/7", Expected.Revision(revision), "paid");
string? order = (await lattice.GetAsync("order/7"))?.Text;
Console.WriteLine($"changed: {change.Succeeded}, order/7: {order}");
