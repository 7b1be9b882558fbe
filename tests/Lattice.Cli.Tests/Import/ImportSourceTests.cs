using System.Text;
using System.Text.Json;
using Lattice.Cli.Import;
using Lattice.Silo.Records;

namespace Lattice.Cli.Tests.Import;

/// <summary>Import files of programs and people either give the intended records or an error that names the line.</summary>
public sealed class ImportSourceTests
{
    private const string Table = "key,value,ttl\na,1,\nb,\"x, \"\"y\"\"\r\nz\",60\nü,,\n";

    private static readonly string[] Odd =
    [
        "a",
        "\n",
        "\r\n",
        "\"",
        "\\",
        ",",
        ";",
        "\t",
        "\uFEFF",
        "\uFFFD",
        "\uFFFE",
        "\0",
        "=1+1",
        "+1",
        "-1",
        "@a",
        "'",
        "ü",
        "漢",
        "😀",
        " ",
        "{",
        "\u2028",
        "\u007F",
    ];

    [Fact]
    public async Task The_output_of_scan_is_imported_unchanged()
    {
        const int seed = 25;
        var random = new Random(seed);
        List<(byte[] Key, byte[] Value)> records = [.. Enumerable.Range(0, 2000).Select(_ => (OddBytes(random, 1), OddBytes(random, 0)))];
        var text = new StringBuilder();
        foreach ((byte[] key, byte[] value) in records)
        {
            RecordReport printed = (RecordReport.Of(key) with { Revision = 7 }).WithValue(value);
            text.Append(JsonSerializer.Serialize(printed, CliJson.Lines.RecordReport)).Append('\n');
        }

        List<ImportRecord> read = await ReadAsync(Encoding.UTF8.GetBytes(text.ToString()));

        Assert.Equal(records.Select(r => Show(r.Key, r.Value)), read.Select(r => Show(r.Key, r.Value)));
        Assert.All(read, r => Assert.Null(r.TimeToLive));
    }

    [Fact]
    public async Task An_imported_record_expires_when_the_exported_one_did()
    {
        DateTimeOffset expires = TimeProvider.System.GetUtcNow().AddHours(1);
        string line = JsonSerializer.Serialize(
            RecordReport.Of("a"u8).WithValue("1"u8) with
            {
                Expires = expires,
            },
            CliJson.Lines.RecordReport
        );

        ImportRecord record = Assert.Single(await ReadAsync(Encoding.UTF8.GetBytes(line)));

        Assert.InRange(TimeProvider.System.GetUtcNow() + record.TimeToLive!.Value, expires, expires.AddSeconds(30));
    }

    public static TheoryData<string, byte[]> Variants =>
        new()
        {
            { "as it is", Encoding.UTF8.GetBytes(Table) },
            { "byte order mark", [0xEF, 0xBB, 0xBF, .. Encoding.UTF8.GetBytes(Table)] },
            { "UTF-16, little endian", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(Table)] },
            { "UTF-16, big endian", [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes(Table)] },
            { "a title", Encoding.UTF8.GetBytes($"Customers\n\n{Table}") },
            {
                "a title in a cell, and semicolons",
                "Customers of 2026;;\r\n;;\r\nkey;value;ttl\r\na;1;\r\nb;\"x, \"\"y\"\"\r\nz\";60,00\r\nü;;\r\n"u8.ToArray()
            },
            { "a title, and tabs", "Customers\nkey\tvalue\tttl\na\t1\t\nb\t\"x, \"\"y\"\"\r\nz\"\t60.0\nü\t\t\n"u8.ToArray() },
            { "no line break at the end", Encoding.UTF8.GetBytes(Table.TrimEnd('\n')) },
            { "semicolons", "key;value;ttl\r\na;1;\r\nb;\"x, \"\"y\"\"\r\nz\";60\r\nü;;\r\n"u8.ToArray() },
            { "semicolons and a hint", "sep=;\r\nkey;value;ttl\r\na;1;\r\nb;\"x, \"\"y\"\"\r\nz\";60\r\nü;;\r\n"u8.ToArray() },
            { "tabs", "key\tvalue\tttl\na\t1\t\nb\t\"x, \"\"y\"\"\r\nz\"\t60\nü\t\t\n"u8.ToArray() },
            {
                "other spelling, empty rows and columns",
                "\n\"Key\",Value ,TTL,,\na,1,,,\n,,,,\nb,\"x, \"\"y\"\"\r\nz\",60,,\n\nü,,,,\n,,,,\n"u8.ToArray()
            },
            { "columns in another order", "ttl,value,revision,key\n,1,5,a\n60,\"x, \"\"y\"\"\r\nz\",6,b\n,,7,ü\n"u8.ToArray() },
            {
                "JSON lines",
                (
                    "{\"key\":\"a\",\"value\":\"1\"}\r\n\r\n{\"key\":\"b\",\"value\":\"x, \\\"y\\\"\\r\\nz\",\"ttl\":60}\n "u8
                    + "{\"expires\":null,\"value\":\"\",\"key\":\"\\u00fc\"}"u8
                ).ToArray()
            },
        };

    [Theory]
    [MemberData(nameof(Variants))]
    public async Task A_file_gives_the_same_records_in_every_supported_encoding(string variant, byte[] file)
    {
        List<ImportRecord> read = await ReadAsync(file);

        Assert.True(read.Count == 3, $"{variant}: {read.Count} records");
        Assert.Equal(
            ["a=1", "b=x, \"y\"\r\nz", "ü="],
            read.Select(r => $"{Encoding.UTF8.GetString(r.Key)}={Encoding.UTF8.GetString(r.Value)}")
        );
        Assert.Equal([null, TimeSpan.FromMinutes(1), null], read.Select(r => r.TimeToLive));
    }

    [Theory]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":1}", 2, 20, "'value'")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"val", 2, 16, "JSON")]
    [InlineData("{\"key\":\"a\",\"revision\":1}", 1, 24, "--keys-only")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\",\"tll\":\"5\"}", 1, 30, "'tll'")]
    [InlineData("[{\"key\":\"a\",\"value\":\"1\"}]", 1, 1, "jq")]
    [InlineData("a,1\nb,2\n", 1, null, "names of the columns")]
    [InlineData("key,value,ttl,expires\na,1,60,2090-01-01T00:00:00Z\n", 2, null, "more than one ttl")]
    [InlineData("key,value,ttl\na,hello,60\nb,hel", 3, null, "cut off")]
    [InlineData("key,value\na,1\n\uFEFFKey,Value\nb,2\n", 3, null, "another header")]
    [InlineData("key,\u001b[2J\n", 1, null, "'\\x1B[2J'")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\r\n\r{\"key\":\"b\"}\r", 3, 11, "no value")]
    [InlineData("key,value\na\n", 2, null, "no value")]
    [InlineData("key,value\na,b,c\n", 2, null, "column 3")]
    [InlineData("key,value,ttl\na,\"b\nb\",\nc,d,soon\n", 4, null, "'soon'")]
    [InlineData("key;value;ttl\na;1;3.600\n", 2, null, "'3.600'")]
    [InlineData("key, value\na, 1\n", 1, null, "space")]
    [InlineData("a,1\nkey,value\n", 1, null, "lines above the header")]
    [InlineData("a\nb\n", 2, null, "names of the columns")]
    [InlineData("key;value;ttl\na;1;3.000\n", 2, null, "'3.000'")]
    [InlineData("key,value\na,5\" pipe\nb,6\" pipe\n", 2, null, "quote")]
    public async Task An_invalid_line_is_reported_with_a_correct_example(string file, long line, int? column, string hint)
    {
        var refused = await Assert.ThrowsAsync<ImportLineException>(() => ReadAsync(Encoding.UTF8.GetBytes(file)));

        Assert.Equal((line, column), (refused.Line, refused.Column));
        Assert.Contains(hint, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("key\tvalue\na\t{\"n\":\"1\"}\nb\t2\n")]
    [InlineData("key,value,ttl\na,\"{\"\"n\"\":\"\"1\"\"}\"\nb,2\n")]
    [InlineData("{\"key\":\"a\",\"value\":\"{\\\"n\\\":\\\"1\\\"}\"}\r{\"key\":\"b\",\"value\":\"2\"}\r")]
    public async Task Unquoted_JSON_in_TSV_short_rows_and_lines_that_end_in_CR_are_read(string text) =>
        Assert.Equal(["{\"n\":\"1\"}", "2"], (await ReadAsync(Encoding.UTF8.GetBytes(text))).Select(r => Encoding.UTF8.GetString(r.Value)));

    [Fact]
    public async Task An_error_quotes_only_the_beginning_of_a_long_header()
    {
        var refused = await Assert.ThrowsAsync<ImportLineException>(() =>
            ReadAsync(Encoding.UTF8.GetBytes($"key,{new string('x', 100_000)}\n"))
        );

        Assert.InRange(refused.Message.Length, 1, 400);
    }

    [Theory]
    [InlineData("key,value\na,caf", "\n")]
    [InlineData("{\"key\":\"caf", "\",\"value\":\"\"}\n")]
    public async Task Text_in_a_code_page_is_refused_with_the_command_that_converts_it(string start, string end)
    {
        var refused = await Assert.ThrowsAsync<ImportLineException>(() =>
            ReadAsync([.. Encoding.UTF8.GetBytes(start), 0xE9, .. Encoding.UTF8.GetBytes(end)])
        );

        Assert.Contains("UTF-8", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("key,value\na,1\nb,")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n{\"key")]
    public async Task UTF_16_without_a_mark_is_refused_with_the_encoding_to_use(string text)
    {
        foreach (Encoding encoding in (Encoding[])[Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            ImportLineException refused = await Assert.ThrowsAsync<ImportLineException>(() => ReadAsync(encoding.GetBytes(text)));

            Assert.Contains("Save the file as UTF-8", refused.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("a,b\n", "z,caf", 0xE9)]
    [InlineData("a,b\n", "z,caf", 0)]
    [InlineData("{\"key\":\"a\",\"value\":\"b\"}\n", "{\"key\":\"caf", 0xE9)]
    public async Task Damage_is_refused_with_its_line(string line, string last, byte damage)
    {
        string first = line[0] == '{' ? line : "key,value\n";
        byte[] before = Encoding.UTF8.GetBytes(first + string.Concat(Enumerable.Repeat(line, 20_000)) + last);

        ImportLineException refused = await Assert.ThrowsAsync<ImportLineException>(() => ReadAsync([.. before, damage, (byte)'\n']));

        Assert.Equal(20_002, refused.Line);
        Assert.Contains("damaged", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new byte[] { 0x66 })]
    [InlineData(new byte[] { 0x3D, 0xD8, 0x66, 0x00 })]
    public async Task Incomplete_characters_of_UTF_16_are_refused(byte[] end)
    {
        byte[] file = [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("key,value\na,b"), .. end];

        ImportLineException refused = await Assert.ThrowsAsync<ImportLineException>(() => ReadAsync(file));

        Assert.Contains("damaged", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"key\":\"a\",\"value\":\"")]
    [InlineData("key,value\na,\"")]
    public async Task An_endless_record_is_refused_at_a_limit(string start)
    {
        var endless = new EndlessStream(Encoding.UTF8.GetBytes(start));

        ImportLineException refused = await Assert.ThrowsAsync<ImportLineException>(() => ReadAsync(endless));

        Assert.True(refused.IsLast);
        await endless.Closed.Task.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.InRange(endless.BytesRead, ImportSource.MaxRecordBytes, 3L * ImportSource.MaxRecordBytes);
    }

    private static byte[] OddBytes(Random random, int least) =>
        random.Next(4) == 0
            ? [.. Enumerable.Range(0, random.Next(least, 6)).Select(_ => (byte)random.Next(256))]
            : Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, random.Next(least, 6)).Select(_ => Odd[random.Next(Odd.Length)])));

    private static string Show(byte[] key, byte[] value) => $"{Convert.ToHexString(key)}={Convert.ToHexString(value)}";

    private static Task<List<ImportRecord>> ReadAsync(byte[] file) => ReadAsync(new MemoryStream(file));

    private static async Task<List<ImportRecord>> ReadAsync(Stream file)
    {
        await using IRecordReader reader = await ImportSource.OpenAsync(file, TimeProvider.System, CancellationToken.None);
        var records = new List<ImportRecord>();
        while (await reader.ReadAsync(CancellationToken.None) is { } record)
        {
            records.Add(record);
        }

        return records;
    }

    /// <summary>A prefix, followed by an endless repetition of one letter.</summary>
    private sealed class EndlessStream(byte[] start) : Stream
    {
        public long BytesRead { get; private set; }

        public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => BytesRead;
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            buffer.AsSpan(offset, count).Fill((byte)'x');
            if (BytesRead == 0)
            {
                start.CopyTo(buffer, offset);
            }

            BytesRead += count;
            return count;
        }

        public override void Close()
        {
            Closed.TrySetResult();
            base.Close();
        }

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
