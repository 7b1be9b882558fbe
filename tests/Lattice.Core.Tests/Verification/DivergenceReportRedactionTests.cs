using System.IO.Hashing;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.Verification;

namespace Lattice.Core.Tests.Verification;

public sealed class DivergenceReportRedactionTests
{
    [Fact]
    public void Values_are_removed_and_their_known_properties_stay()
    {
        DivergenceReport redacted = Reports.Complete().WithoutValues();
        string json = DivergenceReportJson.Write(redacted);
        Assert.DoesNotContain(Convert.ToBase64String("100 coins"u8), json, StringComparison.Ordinal);
        Assert.DoesNotContain("\"value\": \"", json, StringComparison.Ordinal);
        Assert.All(redacted.Keys, k => Assert.NotNull(k.Expected!.ValueHash));
        Assert.Equal(9, redacted.Keys[0].Own!.ValueLength);
        Assert.NotNull(redacted.Effects[0].Machine!.After!.ValueHash);
        Assert.Null(redacted.Effects[0].Machine!.Before);
    }

    [Fact]
    public void A_key_is_replaced_by_the_same_number_in_all_parts()
    {
        DivergenceReport redacted = Reports.Complete().WithoutKeys();

        Assert.DoesNotContain("account/7", DivergenceReportJson.Write(redacted), StringComparison.Ordinal);
        Assert.Equal(("key 1", "key 1", "key 1"), (redacted.Keys[0].Key, redacted.Effects[0].Key, redacted.Command!.Keys[0]));
    }

    [Fact]
    public void Later_redaction_gives_the_same_report_as_redaction_at_the_time_of_writing()
    {
        byte[] row = Reports.Row("100 coins");
        Assert.Equal(
            RecordComparison.Show(row, redact: true),
            (Reports.Of(DivergenceKind.RecordChecksum, DivergencePhase.Read).With(row, row)).WithoutValues().Keys[0].Own
        );
        Assert.Equal(
            DivergenceReportJson.Write(Reports.Complete().WithoutValues()),
            DivergenceReportJson.Write(Reports.Complete().WithoutValues().WithoutValues())
        );
    }

    [Fact]
    public void The_hashes_of_a_redacted_value_cannot_confirm_a_guess()
    {
        ReportedRecord own = RecordComparison.Show(Reports.Row("100 coins"), redact: false);
        ReportedRecord redacted = RecordComparison.Show(Reports.Row("100 coins"), redact: true);

        Assert.NotEqual(RecordComparison.Hex(XxHash128.HashToUInt128("100 coins"u8)), redacted.ValueHash);
        Assert.NotEqual(own.Checksum, redacted.Checksum);
        Assert.Equal(redacted, RecordComparison.Show(Reports.Row("100 coins"), redact: true));
        Assert.NotEqual(redacted.ValueHash, RecordComparison.Show(Reports.Row("900 coins"), redact: true).ValueHash);
    }

    [Fact]
    public void Redacted_reports_lead_to_the_same_causes() =>
        Assert.All(AnalysisCorpus.Cases, known =>
            Assert.Equal(
                DivergenceReportJson.Write(RuleBasedAnalyzer.Analyze(known.Report)),
                DivergenceReportJson.Write(RuleBasedAnalyzer.Analyze(known.Report.WithoutValues()))
            )
        );
}
