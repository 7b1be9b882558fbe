using System.Collections;
using System.Reflection;
using System.Text.Json;
using Lattice.Grains;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Tests;

/// <summary>Arguments and results of calls over a request connection.</summary>
public sealed class CallCodecTests
{
    [Fact]
    public void Every_call_can_be_encoded()
    {
        FieldInfo[] declared = typeof(AdminCalls).GetFields();

        Assert.NotEmpty(declared);
        Assert.All(declared.SelectMany(call => call.FieldType.GetGenericArguments()), type =>
            Assert.True(type == typeof(BackupPart) || CallJson.Default.GetTypeInfo(type) is not null, type.Name)
        );
    }

    [Fact]
    public void A_result_is_read_as_it_was_written()
    {
        var report = new OperationReport
        {
            Request = new OperationRequest
            {
                Id = Guid.NewGuid(),
                Kind = OperationKind.AddNode,
                Who = "größe",
            },
            State = OperationState.Failed,
            BeganAt = DateTimeOffset.UtcNow,
            Steps = [new StepReport("step", OperationState.Done, "detail", 1, 2)],
            Facts = new Dictionary<string, string>(StringComparer.Ordinal) { ["node"] = "3" },
        };

        OperationReport read = CallCodec.Decode<OperationReport>(CallCodec.Encode(report));

        Assert.Equal(report.Steps, read.Steps);
        Assert.Equal(report.Facts, read.Facts);
        Assert.Equal(report with { Steps = [], Facts = read.Facts }, read with { Steps = [] });
        Assert.Null(CallCodec.Decode<OperationReport?>(CallCodec.Encode<OperationReport?>(null)));
    }

    /// <summary>
    /// The source-generated code does not apply the default values of missing properties. A property that is newer than the file
    /// needs a getter such as <c>get => field ?? []</c>.
    /// </summary>
    [Fact]
    public void Results_as_they_were_first_released_have_no_missing_values()
    {
        using var released = JsonDocument.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Released", "calls.json")));
        foreach (JsonProperty result in released.RootElement.EnumerateObject())
        {
            Type type = typeof(ClusterStatus).Assembly.GetTypes().Single(t => t.Name == result.Name);
            AssertComplete(result.Value.Deserialize(CallJson.Default.GetTypeInfo(type)!)!, result.Name);
        }
    }

    [Fact]
    public void The_bytes_of_a_backup_part_do_not_grow()
    {
        byte[] piece = new byte[50_000];
        new Random(1).NextBytes(piece);
        byte[] bytes = CallCodec.Encode(new BackupPart([piece, [], piece[..7]], IsLast: true, Failure: null));

        BackupPart part = CallCodec.Decode<BackupPart>(bytes);
        BackupPart failed = CallCodec.Decode<BackupPart>(CallCodec.Encode(new BackupPart([], IsLast: false, "cancelled")));

        Assert.InRange(bytes.Length, piece.Length, piece.Length + 50);
        Assert.Equal([piece, [], piece[..7]], part.Pieces);
        Assert.Equal((true, null, false, "cancelled"), (part.IsLast, part.Failure, failed.IsLast, failed.Failure));
    }

    [Fact]
    public void A_failed_call_has_the_type_and_message_of_the_grains_exception()
    {
        Exception[] thrown = [new TimeoutException("late"), new NotSupportedException("old"), new ArgumentException("no such grain")];

        Exception[] received = [.. thrown.Select(e => CallFailure.ExceptionOf(CallFailure.ReplyOf(e)))];

        Assert.Equal(thrown.Select(e => (e.GetType(), e.Message)), received.Select(e => (e.GetType(), e.Message)));
        Exception other = CallFailure.ExceptionOf(CallFailure.ReplyOf(new FormatException(new string('x', 100_000))));
        Assert.IsType<InvalidOperationException>(other);
        Assert.InRange(other.Message.Length, 1000, 20_000);
    }

    private static void AssertComplete(object value, string path)
    {
        if (value is IEnumerable items)
        {
            foreach (object item in items)
            {
                AssertComplete(item, $"{path}[]");
            }

            return;
        }

        foreach (PropertyInfo property in value.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            object? inner = property.GetValue(value);
            bool isOptional = new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable;
            Assert.True(inner is not null || isOptional, $"{path}.{property.Name} is null");
            if (inner is not (null or string) && (inner is IEnumerable || property.PropertyType.Assembly == typeof(ClusterStatus).Assembly))
            {
                AssertComplete(inner, $"{path}.{property.Name}");
            }
        }
    }
}
