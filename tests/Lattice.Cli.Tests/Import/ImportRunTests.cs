using System.Globalization;
using System.Text;
using Lattice.Cli.Import;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests.Import;

/// <summary>
/// An interrupted import names the line at which to continue, and continuing there gives the same result as one uninterrupted
/// import.
/// </summary>
public sealed class ImportRunTests
{
    private const int Lines = 10_000;

    private readonly Dictionary<string, string> _store = [];

    [Fact]
    public async Task A_failed_write_names_its_line_and_the_import_can_be_continued_there()
    {
        string file = string.Concat(Enumerable.Range(1, Lines).Select(i => Line($"key-{i % 3000}", $"{i}")));
        bool isBroken = true;

        (ImportReport first, Exception? failure) = await ImportAsync(file, 1, WriteAsync);
        isBroken = false;
        (ImportReport second, _) = await ImportAsync(file, first.NextLine!.Value, WriteAsync);

        Assert.IsType<IOException>(failure);
        Assert.Equal((false, 6999, 7000), (first.Complete, first.Records, first.NextLine));
        Assert.Equal((true, Lines - 6999, null), (second.Complete, second.Records, second.NextLine));
        Assert.All(Enumerable.Range(Lines - 2999, 3000), i => Assert.Equal($"{i}", _store[$"key-{i % 3000}"]));

        async Task WriteAsync(ImportRecord record)
        {
            // Later writes finish sooner, because only the order of records with the same key matters.
            await Task.Delay(record.Line % 7 == 0 ? 1 : 0);
            if (isBroken && record.Line == 7000)
            {
                throw new IOException("The cluster is gone.");
            }

            lock (_store)
            {
                _store[Encoding.UTF8.GetString(record.Key)] = Encoding.UTF8.GetString(record.Value);
            }
        }
    }

    [Fact]
    public async Task Records_before_an_invalid_line_are_written_and_the_line_is_named()
    {
        string good = Line("a", "1") + Line("b", "2");

        (ImportReport first, Exception? failure) = await ImportAsync(good + "oops\n" + Line("c", "3"), 1, StoreAsync);
        (ImportReport second, _) = await ImportAsync(
            Line("a", "another") + "oops\n" + Line("d", "4") + Line("c", "3"),
            first.NextLine!.Value,
            StoreAsync
        );

        Assert.Equal(3, Assert.IsType<ImportLineException>(failure).Line);
        Assert.Equal((2, 3), (first.Records, first.NextLine));
        Assert.True(second.Complete);
        Assert.Equal(["a=1", "b=2", "c=3", "d=4"], _store.Select(r => $"{r.Key}={r.Value}").Order());
    }

    [Fact]
    public async Task An_interrupted_import_completes_its_pending_writes_and_names_the_next_line()
    {
        using var interrupted = new CancellationTokenSource();

        (ImportReport report, Exception? failure) = await ImportAsync(
            string.Concat(Enumerable.Range(1, Lines).Select(i => Line($"{i}", ""))),
            1,
            WriteAsync,
            interrupted.Token
        );

        Assert.IsType<OperationCanceledException>(failure, exactMatch: false);
        Assert.Equal(_store.Count + 1, report.NextLine);
        Assert.Equal(_store.Count, report.Records);

        Task WriteAsync(ImportRecord record)
        {
            if (record.Line == 500)
            {
                interrupted.Cancel();
            }

            return StoreAsync(record);
        }
    }

    [Fact]
    public async Task Expired_records_are_skipped_and_counted()
    {
        (ImportReport report, _) = await ImportAsync(
            """{"key":"a","value":"1","expires":"2020-01-31T12:00:00+00:00"}""" + "\n" + Line("b", "2"),
            1,
            StoreAsync
        );

        Assert.Equal((true, 1, 1), (report.Complete, report.Records, report.Expired));
        Assert.Equal(["b"], _store.Keys);
    }

    [Fact]
    public async Task An_expired_line_removes_only_the_record_of_an_earlier_line_and_the_journal_of_etcd_is_skipped()
    {
        const string Expired = """{"key":"KEY","value":"","expires":"2020-01-31T12:00:00Z"}""" + "\n";
        List<string> writes = [];

        (ImportReport report, _) = await ImportAsync(
            Line("a", "1") + Line("{etcd}/head", "") + Expired.Replace("KEY", "a", StringComparison.Ordinal) + Expired,
            1,
            record =>
            {
                writes.Add($"{(record.IsExpired ? "delete" : "put")} {Encoding.UTF8.GetString(record.Key)}");
                return Task.CompletedTask;
            }
        );

        Assert.Equal(["put a", "delete a"], writes);
        Assert.Equal((true, 1, 2), (report.Complete, report.Records, report.Expired));
    }

    [Theory]
    [InlineData(2 << 20, true, "the default of [limits]")]
    [InlineData(5 << 20, false, "more than any cluster accepts")]
    public async Task A_dry_run_reports_a_large_value(int bytes, bool isValid, string message)
    {
        using var errors = new StringWriter();
        await using IRecordReader reader = await OpenAsync(Line("a", new string('x', bytes)));

        ImportReport report = await ImportCheck.RunAsync(ShellWith(errors), "file", reader, 1, default);

        Assert.Equal(isValid, report.Complete);
        Assert.Contains(message, errors.ToString(), StringComparison.Ordinal);
    }

    private static Task<IRecordReader> OpenAsync(string file) =>
        ImportSource.OpenAsync(new MemoryStream(Encoding.UTF8.GetBytes(file)), TimeProvider.System, CancellationToken.None);

    private static Shell ShellWith(TextWriter errors) =>
        new()
        {
            Out = TextWriter.Null,
            Error = errors,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths("/"),
        };

    private static string Line(string key, string value) =>
        string.Create(CultureInfo.InvariantCulture, $"{{\"key\":\"{key}\",\"value\":\"{value}\"}}\n");

    private static async Task<(ImportReport Report, Exception? Failure)> ImportAsync(
        string file,
        long from,
        Func<ImportRecord, Task> write,
        CancellationToken cancellation = default
    )
    {
        await using IRecordReader reader = await OpenAsync(file);
        var run = new ImportRun("file", from, new ImportProgress(ShellWith(TextWriter.Null), "file"));
        return (await run.RunAsync(reader, new RecordWriter(write), cancellation), run.Failure);
    }

    private async Task StoreAsync(ImportRecord record)
    {
        await Task.Yield();
        lock (_store)
        {
            _store[Encoding.UTF8.GetString(record.Key)] = Encoding.UTF8.GetString(record.Value);
        }
    }
}
