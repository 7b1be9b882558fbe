using System.Globalization;
using Lattice.Core.Reports;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Analysis;

/// <summary>
/// Analyses divergence reports by rules, and also by the language model of <c>[ai]</c> if one is configured. If the model fails,
/// the result contains the rule-based analysis and the reason of the failure.
/// </summary>
/// <param name="settings">Settings of <c>[ai]</c>.</param>
/// <param name="redactValues">Whether values are omitted even for a model on this machine. A model elsewhere never receives
/// keys or values.</param>
/// <param name="time">Clock for the timeout.</param>
/// <param name="variable">Reads an environment variable. It is the only source of the API key.</param>
public sealed class DivergenceAnalyst(AiSettings settings, bool redactValues, TimeProvider time, Func<string, string?> variable)
{
    /// <summary>Analyses a report. Sends one request to the model, with the timeout of <c>[ai]</c>.</summary>
    public async Task<ReportedAnalysis> AnalyzeAsync(DivergenceReport report, CancellationToken cancellationToken)
    {
        var analysis = new ReportedAnalysis { Rules = RuleBasedAnalyzer.Analyze(report) };
        if (settings.Provider == AiProvider.None)
        {
            return analysis;
        }

        analysis = analysis with { ModelName = $"{settings.Provider.ToString().ToLowerInvariant()} {settings.Model}" };
        try
        {
            return analysis with { Model = await AskAsync(report, analysis.Rules.NextSteps, cancellationToken).ConfigureAwait(false) };
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return analysis with { ModelAbsence = WhyAbsent(e) };
        }
    }

    private async Task<DivergenceAnalysis> AskAsync(
        DivergenceReport report,
        IReadOnlyList<string> nextSteps,
        CancellationToken cancellationToken
    )
    {
        string? key = settings.ApiKeyVariable.Length == 0 ? null : variable(settings.ApiKeyVariable);
        if (settings.ApiKeyVariable.Length > 0 && string.IsNullOrWhiteSpace(key))
        {
            throw new ModelUnavailableException($"The environment variable {settings.ApiKeyVariable} with the API key is not set.");
        }

        using var timeout = new CancellationTokenSource(settings.Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var model = new LanguageModel(settings);
        try
        {
            bool sendsData = settings.SendValues && model.IsOnThisMachine;
            string evidence = AnalysisPrompt.Evidence(sendsData ? report : report.WithoutKeys(), redactValues || !sendsData);
            string answer = await model.AskAsync(key?.Trim(), evidence, linked.Token).ConfigureAwait(false);
            return ModelResultWriter.Read(answer, nextSteps);
        }
        catch (Exception e) when (timeout.IsCancellationRequested && e is not ModelUnavailableException)
        {
            throw new ModelUnavailableException(
                string.Create(CultureInfo.InvariantCulture, $"The model did not answer within {settings.Timeout.TotalSeconds:0} s."),
                e
            );
        }
    }

    // Other exceptions may quote the response, so only messages that are known to be harmless are repeated.
    private static string WhyAbsent(Exception failure)
    {
        for (Exception? e = failure; e is not null; e = e.InnerException)
        {
            switch (e)
            {
                case ModelUnavailableException known:
                    return known.Message;
                case HttpRequestException network:
                    return $"The endpoint could not be reached, or its response is not valid HTTP ({network.HttpRequestError}).";
            }
        }

        return $"The endpoint's response is invalid ({failure.GetType().Name}).";
    }
}
