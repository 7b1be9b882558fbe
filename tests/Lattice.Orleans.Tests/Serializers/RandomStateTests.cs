using System.Reflection;
using System.Text.Json;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>Any state comes back as it was written, or its write fails.</summary>
public sealed class RandomStateTests : IDisposable
{
    private const int ValuesPerClass = 5;

    private static readonly int Classes = int.TryParse(Environment.GetEnvironmentVariable("LATTICE_STATE_CLASSES"), out int more)
        ? more
        : 150;

    private readonly SerializerSilo _silo = new();

    private interface IProperty
    {
        void Check<T>(T state, string description);
    }

    public void Dispose() => _silo.Dispose();

    [Fact]
    public void The_default_serializer_gives_every_state_back()
    {
        ForAllStates(new ComesBack(_silo.CreateSerializer()));

        Assert.DoesNotContain(_silo.Log.Entries, entry => entry.Contains("has no such member", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Orleans' JSON")]
    [InlineData("System.Text.Json")]
    [InlineData("binary")]
    [Full(Part.Applications)]
    public void With_another_serializer_a_state_is_rejected_unless_it_comes_back(string name)
    {
        IGrainStorageSerializer chosen = name switch
        {
            "binary" => _silo.Binary,
            "System.Text.Json" => ActivatorUtilities.CreateInstance<SystemTextJsonGrainStorageSerializer>(_silo.Services),
            _ => ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(_silo.Services),
        };
        var property = new ComesBackOrIsRejected(_silo, chosen);

        ForAllStates(property);

        Assert.True(property.Accepted > Classes && (name == "binary" || property.Rejected > Classes), $"{property}");
    }

    private static void ForAllStates(IProperty property)
    {
        List<string> failures = [];
        for (int seed = 1; seed <= Classes; seed++)
        {
            var random = new RandomStates(new Random(seed));
            Type type = seed % 5 == 0 ? random.NextCollection(depth: 3) : random.NextClass(depth: 3);
            try
            {
                typeof(RandomStateTests)
                    .GetMethod(nameof(CheckValues), BindingFlags.Static | BindingFlags.NonPublic)!
                    .MakeGenericMethod(type)
                    .Invoke(null, [property, random]);
            }
            catch (TargetInvocationException e)
            {
                failures.Add($"Seed {seed}, {type}: {e.InnerException}");
            }
        }

        Assert.True(failures.Count == 0, $"{failures.Count} classes failed.\n{string.Join('\n', failures.Take(12))}");
    }

    private static void CheckValues<T>(IProperty property, RandomStates random)
    {
        for (int i = 0; i < ValuesPerClass; i++)
        {
            T state = random.Next<T>();
            property.Check(state, RandomStates.Describe(state));
        }
    }

    /// <summary>Returns null if the serializer fails.</summary>
    private static string? TryDescribe<T>(Func<T> read)
    {
        T state = default!;
        return Record.Exception(() => state = read()) is null ? RandomStates.Describe(state) : null;
    }

    private sealed class ComesBack(StateSerializer serializer) : IProperty
    {
        public void Check<T>(T state, string description)
        {
            BinaryData stored = serializer.WriteChecked(state, SerializerSilo.Grain).Bytes;

            JsonDocument.Parse(stored).Dispose();
            string read = RandomStates.Describe(serializer.Deserialize<T>(stored));
            Assert.True(description == read, $"{description}\nis read as\n{read}\nfrom {stored}");
        }
    }

    private sealed record ComesBackOrIsRejected(SerializerSilo Silo, IGrainStorageSerializer Chosen) : IProperty
    {
        private readonly StateSerializer _serializer = Silo.CreateSerializer(Chosen);

        public int Accepted { get; private set; }

        public int Rejected { get; private set; }

        public void Check<T>(T state, string description)
        {
            if (Chosen is JsonGrainStorageSerializer && typeof(T).ToString().Contains("StaticInitial", StringComparison.Ordinal))
            {
                return;
            }

            string? lossy = TryDescribe(() => Chosen.Deserialize<T>(Chosen.Serialize(state)));
            Exception? rejection = Record.Exception(() => _serializer.WriteChecked(state, SerializerSilo.Grain).Bytes);
            if (rejection is null)
            {
                Assert.True(description == lossy, $"{description}\nis accepted, but read as\n{lossy}");
                Accepted++;
                return;
            }

            // The description shows neither the class of a list nor whether an empty dictionary has lost its comparer.
            bool isVisible = lossy != description || rejection.Message.Contains(".Comparer", StringComparison.Ordinal);
            Assert.True(isVisible, $"{description}\nis rejected: {rejection.Message}");
            Rejected++;
        }
    }
}
