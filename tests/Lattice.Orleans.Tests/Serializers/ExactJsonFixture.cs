using Lattice.Orleans.Serializers;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>Writes and reads states with the default serializer of a new silo.</summary>
public abstract class ExactJsonFixture : IDisposable
{
    private protected const string CustomerType = "Lattice.Orleans.Tests.Serializers.Customer, Lattice.Orleans.Tests";

    private protected ExactJsonFixture() => Serializer = Silo.CreateSerializer();

    private protected SerializerSilo Silo { get; } = new();

    private protected StateSerializer Serializer { get; }

    public void Dispose()
    {
        Silo.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static string Replace(string json, string present, string former)
    {
        Assert.Contains(present, json, StringComparison.Ordinal);
        return json.Replace(present, former, StringComparison.Ordinal);
    }

    private protected string Write<T>(T state) => Serializer.WriteChecked(state, SerializerSilo.Grain).Bytes.ToString();

    private protected T Read<T>(string json) => Serializer.Deserialize<T>(new BinaryData(json));

    private protected T Copy<T>(T state) => Read<T>(Write(state));

    private protected T CopyInBox<T>(T value) => Copy(new Box<T> { Value = value }).Value!;
}
