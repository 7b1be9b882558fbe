using System.Text;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class BoundedInputTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public static TheoryData<Encoding> MarkedEncodings =>
        [new UTF8Encoding(encoderShouldEmitUTF8Identifier: true), Encoding.Unicode, Encoding.BigEndianUnicode];

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void An_endless_pipe_is_read_only_to_the_limit()
    {
        var pipe = new EndlessStream();

        Assert.Null(BoundedInput.Read(pipe, 1 << 20));
        Assert.InRange(pipe.Taken, 1 << 20, 2 << 20);
    }

    [Fact]
    public void Input_of_the_maximum_length_is_accepted() =>
        Assert.Equal(100_000, BoundedInput.Read(new MemoryStream(new byte[100_000]), 100_000)!.Length);

    [Fact]
    public void An_endless_line_is_truncated() =>
        Assert.Equal(new string('\0', 200), BoundedInput.ReadLine(new StreamReader(new EndlessStream()), 200));

    [Theory]
    [MemberData(nameof(MarkedEncodings))]
    public void A_configuration_in_any_encoding_with_a_byte_order_mark_is_read(Encoding encoding)
    {
        string[] lines = ["[ai]", "model = \"Büro\"", "[[cluster.peers]]", "id = 1", "address = \"127.0.0.1:5001\"", ""];
        File.WriteAllText(_file, string.Join("\r\n", lines), encoding);

        SettingsResult loaded = SettingsFile.Load(_file, 1, new LatticePaths("/"));

        Assert.Empty(loaded.Errors);
        Assert.Equal("Büro", loaded.Settings!.Ai.Model);
    }

    [Fact]
    public void A_configuration_in_another_encoding_is_refused_with_the_advice_to_use_UTF_8()
    {
        File.WriteAllText(_file, "[cluster]\n# Büro\nname = \"Büro\"\n", Encoding.Latin1);

        SettingsError error = Assert.Single(Errors());

        Assert.Contains("Save the file as UTF-8", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void UTF_16_without_a_byte_order_mark_is_refused_with_the_encoding_to_use(bool bigEndian)
    {
        File.WriteAllText(_file, "[cluster]\n", new UnicodeEncoding(bigEndian, byteOrderMark: false));

        Assert.Contains("Save the file as UTF-8", Assert.Single(Errors()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_that_is_too_long_or_too_deeply_nested_is_refused_in_one_line()
    {
        File.WriteAllText(_file, new string('#', (1 << 20) + 1));
        Assert.Contains("longer than 1 MiB", Assert.Single(Errors()).Message, StringComparison.Ordinal);

        File.WriteAllText(_file, $"[cluster]\nname = {new string('[', 1000)}{new string(']', 1000)}\n");
        Assert.Contains(Errors(), e => e.Message.Contains("nested", StringComparison.Ordinal));
    }

    private IReadOnlyList<SettingsError> Errors() => SettingsFile.Load(_file, 1, new LatticePaths("/")).Errors;

    /// <summary>An endless stream of zeros.</summary>
    private sealed class EndlessStream : MemoryStream
    {
        public long Taken { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            buffer.Clear();
            Taken += buffer.Length;
            return buffer.Length;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
    }
}
