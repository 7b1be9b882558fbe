using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.Verification;
using Lattice.Silo.Analysis;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Http;

namespace Lattice.Cluster.Tests.Analysis;

/// <summary>Queries a language model over real HTTP and validates its answer.</summary>
public sealed class DivergenceAnalystTests
{
    private const string Key = "sk-this-is-secret";
    private const string KeyVariable = "SOME_KEY";

    private const string GoodAnswer = """
        {
          "rootCause": "Main memory of node 2 flipped a bit of the record 'account/7'.",
          "class": "memory-corruption",
          "component": "state-machine",
          "confidence": 0.9,
          "candidates": [
            { "class": "software-defect", "score": 0.1, "evidenceFor": ["They differ."], "evidenceAgainst": ["Not again."] },
            {
              "class": "memory-corruption",
              "score": 0.9,
              "evidenceFor": ["One bit differs.", "Executing again agrees."],
              "evidenceAgainst": []
            }
          ],
          "suggestedFix": "Test the memory of node 2."
        }
        """;

    private static readonly byte[] Value = "the balance is 100 coins"u8.ToArray();

    public static TheoryData<AiProvider> Providers => [AiProvider.OpenAi, AiProvider.Anthropic, AiProvider.Ollama];

    public static TheoryData<AiProvider, int, string> Errors
    {
        get
        {
            var errors = new TheoryData<AiProvider, int, string>();
            foreach (AiProvider provider in new[] { AiProvider.OpenAi, AiProvider.Anthropic, AiProvider.Ollama })
            {
                errors.Add(provider, 401, "it rejected the API key");
                errors.Add(provider, 429, "too many requests, or the account has no credit");
                errors.Add(provider, 500, "it failed");
                errors.Add(provider, 404, "the address or the model does not exist");
                errors.Add(provider, 400, "it rejected the request");
            }

            return errors;
        }
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_valid_answer_is_added_to_the_analysis_of_the_rules(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        ReportedAnalysis analysis = await AskAsync(provider, server);

        Assert.Null(analysis.ModelAbsence);
        Assert.Equal($"{provider.ToString().ToLowerInvariant()} some-model", analysis.ModelName);
        DivergenceAnalysis model = analysis.Model!;
        Assert.Equal(
            (DivergenceClass.MemoryCorruption, DivergenceComponent.StateMachine, 0.9),
            (model.Class, model.Component, model.Confidence)
        );
        Assert.Equal("Test the memory of node 2.", model.SuggestedFix);
        Assert.Equal([DivergenceClass.MemoryCorruption, DivergenceClass.SoftwareDefect], model.Candidates.Select(c => c.Class));
        Assert.Equal(["One bit differs.", "Executing again agrees."], model.Candidates[0].EvidenceFor);
        Assert.Equal(analysis.Rules.NextSteps, model.NextSteps);
        Assert.Equal(DivergenceReportJson.Write(RuleBasedAnalyzer.Analyze(Report())), DivergenceReportJson.Write(analysis.Rules));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_model_gets_the_evidence_the_allowed_terms_and_a_schema(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        await AskAsync(provider, server);

        JsonObject request = Assert.Single(server.Requests);
        string body = request.ToJsonString();
        Assert.Equal(
            provider switch
            {
                AiProvider.OpenAi => "/v1/chat/completions",
                AiProvider.Anthropic => "/v1/messages",
                _ => "/api/chat",
            },
            server.LastPath
        );
        Assert.Equal("some-model", request["model"]!.GetValue<string>());
        Assert.Contains("account/7", body, StringComparison.Ordinal);
        Assert.Contains(Convert.ToBase64String(Value), body, StringComparison.Ordinal);
        JsonNode? schema = provider switch
        {
            AiProvider.OpenAi => request["response_format"]?["json_schema"]?["schema"],
            AiProvider.Anthropic => request["output_config"]?["format"]?["schema"],
            _ => request["format"],
        };
        Assert.Contains("nondeterministic-command", schema?.ToJsonString() ?? body, StringComparison.Ordinal);
        Assert.NotNull(schema);
    }

    [Fact]
    public async Task Ollama_is_asked_for_a_context_that_fits_all_evidence()
    {
        await using ModelServer server = await ModelServer.SayingAsync(AiProvider.Ollama, GoodAnswer);

        await AskAsync(AiProvider.Ollama, server);

        JsonObject request = Assert.Single(server.Requests);
        int sent = request["messages"]!.AsArray().Sum(m => m!["content"]!.GetValue<string>().Length);
        Assert.InRange(request["options"]?["num_ctx"]?.GetValue<int>() ?? 0, 4096 + (sent / 3), 100_000);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task The_API_key_is_sent_and_never_reported(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        ReportedAnalysis analysis = await AskAsync(provider, server);

        Assert.Contains(server.LastHeaders, h => h.Value.ToString().EndsWith(Key, StringComparison.Ordinal));
        Assert.DoesNotContain(Key, server.Requests[0].ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain(Key, DivergenceReportJson.Write(analysis), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Without_a_variable_for_the_API_key_none_is_sent(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        ReportedAnalysis analysis = await AnalyzeAsync(Settings(provider, server) with { ApiKeyVariable = "" }, redact: false);

        Assert.NotNull(analysis.Model);
        Assert.DoesNotContain(server.LastHeaders, h => h.Value.ToString().Contains(Key, StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Redacted_values_are_not_sent(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        await AnalyzeAsync(Settings(provider, server), redact: true);

        string body = server.Requests[0].ToJsonString();
        Assert.Contains("account/7", body, StringComparison.Ordinal);
        Assert.Contains("valueHash", body, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(Value), body, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(Flipped()), body, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task An_invalid_answer_falls_back_to_the_rules(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, "It was probably a cosmic ray.");

        AssertAbsent("The model's answer cannot be used: it is not JSON.", await AskAsync(provider, server));
    }

    [Theory]
    [InlineData("\"memory-corruption\",\n  \"component\"", "\"cosmic-ray\",\n  \"component\"", "does not follow the schema")]
    [InlineData("\"memory-corruption\",\n  \"component\"", "3,\n  \"component\"", "does not follow the schema")]
    [InlineData("\"state-machine\"", "\"heart\"", "does not follow the schema")]
    [InlineData("\"confidence\": 0.9,", "", "does not follow the schema")]
    [InlineData("\"confidence\": 0.9", "\"confidence\": \"high\"", "does not follow the schema")]
    [InlineData("\"confidence\": 0.9", "\"confidence\": 1.5", "not between 0 and 1")]
    [InlineData("\"confidence\": 0.9", "\"confidence\": -0.1", "not between 0 and 1")]
    [InlineData("\"score\": 0.1", "\"score\": 7", "not between 0 and 1")]
    [InlineData("Test the memory of node 2.", "  ", "a sentence is empty")]
    [InlineData("They differ.", "", "a sentence is empty")]
    [InlineData("\"candidates\": [", "\"candidates\": null, \"others\": [", "does not follow the schema")]
    [InlineData("\"component\": ", "\"class\": \"unknown\", \"component\": ", "does not follow the schema")]
    [InlineData("\"suggestedFix\"", "\"\"suggestedFix\"", "does not follow the schema")]
    public async Task An_answer_that_violates_the_schema_is_ignored(string right, string wrong, string why)
    {
        string answer = GoodAnswer.Replace(right, wrong, StringComparison.Ordinal);
        Assert.NotEqual(GoodAnswer, answer);
        await using ModelServer server = await ModelServer.SayingAsync(AiProvider.OpenAi, answer);

        ReportedAnalysis analysis = await AskAsync(AiProvider.OpenAi, server);

        Assert.Contains(why, analysis.ModelAbsence, StringComparison.Ordinal);
        Assert.Null(analysis.Model);
    }

    [Fact]
    public async Task An_answer_with_too_long_sentences_is_ignored()
    {
        await using ModelServer server = await ModelServer.SayingAsync(
            AiProvider.OpenAi,
            GoodAnswer.Replace("They differ.", new string('x', 2001), StringComparison.Ordinal)
        );

        Assert.Contains("more than 2000 characters", (await AskAsync(AiProvider.OpenAi, server)).ModelAbsence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_in_a_code_block_is_accepted_and_terminal_control_characters_are_removed()
    {
        string answer =
            "Here it is:\n```json\n"
            + GoodAnswer.Replace("Test the memory", @"Test\n\u001b[2Jthe\u202e memory", StringComparison.Ordinal)
            + "\n```\n";
        await using ModelServer server = await ModelServer.SayingAsync(AiProvider.Ollama, answer);

        Assert.Equal("Test  [2Jthe  memory of node 2.", (await AskAsync(AiProvider.Ollama, server)).Model!.SuggestedFix);
    }

    [Theory]
    [InlineData(AiProvider.OpenAi, "The model refused to answer.")]
    [InlineData(AiProvider.Anthropic, "The model refused to answer.")]
    [InlineData(AiProvider.Ollama, "The model's answer cannot be used: it is not JSON.")]
    public async Task A_refusal_falls_back_to_the_rules(AiProvider provider, string sentence)
    {
        await using ModelServer server = await ModelServer.RefusingAsync(provider);

        AssertAbsent(sentence, await AskAsync(provider, server));
    }

    [Theory]
    [InlineData(AiProvider.OpenAi, "length")]
    [InlineData(AiProvider.Anthropic, "max_tokens")]
    [InlineData(AiProvider.Ollama, "length")]
    public async Task A_truncated_answer_falls_back_to_the_rules(AiProvider provider, string finish)
    {
        await using ModelServer server = await ModelServer.StartAsync(context =>
            ModelServer.SayAsync(context, ModelServer.Answer(provider, GoodAnswer[..100], finish))
        );

        AssertAbsent("The model's answer is incomplete, because it reached its maximum length.", await AskAsync(provider, server));
    }

    [Theory]
    [MemberData(nameof(Errors))]
    public async Task An_http_error_is_reported_without_its_body_and_not_retried(AiProvider provider, int status, string meaning)
    {
        await using ModelServer server = await ModelServer.FailingAsync(status);

        ReportedAnalysis analysis = await AskAsync(provider, server);

        AssertAbsent($"The endpoint answered with HTTP status {status}: {meaning}.", analysis);
        Assert.Single(server.Requests);
        Assert.DoesNotContain(Key, DivergenceReportJson.Write(analysis), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_redirection_is_not_followed(AiProvider provider)
    {
        await using ModelServer elsewhere = await ModelServer.SayingAsync(provider, GoodAnswer);
        await using ModelServer server = await ModelServer.StartAsync(context =>
        {
            context.Response.Redirect(new Uri(elsewhere.Address, "/v1/messages").AbsoluteUri, permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        });

        AssertAbsent("The endpoint answered with HTTP status 307: redirects are not followed.", await AskAsync(provider, server));
        Assert.Empty(elsewhere.Requests);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_model_that_does_not_answer_times_out(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.StartAsync(async context => await UntilAborted(context));

        AssertAbsent(
            "The model did not answer within 1 s.",
            await AnalyzeAsync(Settings(provider, server) with { Timeout = TimeSpan.FromSeconds(1) }, redact: false)
        );
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_model_that_answers_endlessly_times_out(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.StartAsync(async context =>
        {
            context.Response.ContentType = "application/json";
            await context.Response.WriteAsync("{ \"id\": \"");
            await context.Response.Body.FlushAsync();
            await UntilAborted(context);
        });

        AssertAbsent(
            "The model did not answer within 1 s.",
            await AnalyzeAsync(Settings(provider, server) with { Timeout = TimeSpan.FromSeconds(1) }, redact: false)
        );
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_too_long_answer_is_not_read_to_its_end(AiProvider provider)
    {
        byte[] noise = Encoding.ASCII.GetBytes(new string('x', 1 << 16));
        await using ModelServer server = await ModelServer.StartAsync(async context =>
        {
            context.Response.ContentType = "application/json";
            while (!context.RequestAborted.IsCancellationRequested)
            {
                await context.Response.Body.WriteAsync(noise, context.RequestAborted);
            }
        });

        ReportedAnalysis analysis = await AskAsync(provider, server);

        Assert.Contains("ConfigurationLimitExceeded", analysis.ModelAbsence, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_reply_of_another_protocol_falls_back_to_the_rules(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.StartAsync(context => context.Response.WriteAsync("<html>Sign in</html>"));

        ReportedAnalysis analysis = await AskAsync(provider, server);

        Assert.Null(analysis.Model);
        Assert.NotNull(analysis.ModelAbsence);
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task An_unreachable_endpoint_falls_back_to_the_rules(AiProvider provider)
    {
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var settings = new AiSettings(
            provider,
            new Uri($"http://127.0.0.1:{((IPEndPoint)reserved.LocalEndPoint!).Port}"),
            "some-model",
            KeyVariable,
            TimeSpan.FromMinutes(1)
        );

        AssertAbsent(
            "The endpoint could not be reached, or its response is not valid HTTP (ConnectionError).",
            await AnalyzeAsync(settings, redact: false)
        );
    }

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task A_missing_API_key_is_reported_and_no_request_is_sent(AiProvider provider)
    {
        await using ModelServer server = await ModelServer.SayingAsync(provider, GoodAnswer);

        ReportedAnalysis analysis = await AnalyzeAsync(Settings(provider, server) with { ApiKeyVariable = "NOT_SET" }, redact: false);

        AssertAbsent("The environment variable NOT_SET with the API key is not set.", analysis);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task Without_a_provider_only_the_rules_are_used()
    {
        ReportedAnalysis analysis = await AnalyzeAsync(
            new AiSettings(AiProvider.None, null, "", "", TimeSpan.FromSeconds(20)),
            redact: false
        );

        Assert.Equal((null, null, null), (analysis.Model, analysis.ModelName, analysis.ModelAbsence));
        Assert.Equal(DivergenceClass.MemoryCorruption, analysis.Rules.Class);
    }

    [Fact]
    public async Task A_cancelled_analysis_returns_nothing()
    {
        await using ModelServer server = await ModelServer.StartAsync(async context => await UntilAborted(context));
        using var cancellation = new CancellationTokenSource();
        Task<ReportedAnalysis> analysis = Analyst(Settings(AiProvider.OpenAi, server), redact: false)
            .AnalyzeAsync(Report(), cancellation.Token);
        await Eventually.HoldsAsync(() => server.Requests.Count == 1, TimeSpan.FromSeconds(30), "the model is asked");

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => analysis);
    }

    [Fact]
    public async Task Keys_and_values_are_only_sent_if_the_settings_ask_for_it()
    {
        await using ModelServer server = await ModelServer.SayingAsync(AiProvider.Ollama, GoodAnswer);

        await AnalyzeAsync(new AiSettings(AiProvider.Ollama, server.Address, "some-model", "", TimeSpan.FromMinutes(1)), redact: false);

        string body = Assert.Single(server.Requests).ToJsonString();
        Assert.DoesNotContain(Convert.ToBase64String(Value), body, StringComparison.Ordinal);
        Assert.DoesNotContain("account/7", body, StringComparison.Ordinal);
    }

    private static async Task UntilAborted(HttpContext context)
    {
        var aborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = context.RequestAborted.Register(aborted.SetResult);
        await aborted.Task;
    }

    private static void AssertAbsent(string sentence, ReportedAnalysis analysis)
    {
        Assert.Equal(sentence, analysis.ModelAbsence);
        Assert.Null(analysis.Model);
        Assert.Equal(DivergenceClass.MemoryCorruption, analysis.Rules.Class);
    }

    private static AiSettings Settings(AiProvider provider, ModelServer server) =>
        new(
            provider,
            provider == AiProvider.OpenAi ? new Uri(server.Address, "/v1") : server.Address,
            "some-model",
            KeyVariable,
            TimeSpan.FromMinutes(1)
        )
        {
            SendValues = true,
        };

    private static Task<ReportedAnalysis> AskAsync(AiProvider provider, ModelServer server) =>
        AnalyzeAsync(Settings(provider, server), redact: false);

    private static Task<ReportedAnalysis> AnalyzeAsync(AiSettings settings, bool redact) =>
        Analyst(settings, redact).AnalyzeAsync(Report(), CancellationToken.None);

    private static DivergenceAnalyst Analyst(AiSettings settings, bool redact) =>
        new(settings, redact, TimeProvider.System, name => name == KeyVariable ? Key : null);

    private static byte[] Flipped() => [.. Value[..^1], (byte)(Value[^1] ^ 4)];

    private static DivergenceReport Report()
    {
        byte[] header = new byte[32];
        return new DivergenceReport
        {
            Id = "3-1042-2f9c",
            When = new DateTimeOffset(2031, 3, 4, 5, 6, 7, TimeSpan.Zero),
            Version = "1.2.3",
            Build = "a0b1",
            Cluster = "lattice",
            Node = 2,
            Incarnation = "ff",
            Group = 3,
            Role = RaftRole.Follower,
            Term = 5,
            Index = 1042,
            AppliedIndex = 1041,
            Detection = new DivergenceDetection
            {
                Kind = DivergenceKind.Effects,
                Phase = DivergencePhase.Apply,
                Message = "They do not agree.",
            },
            Verdict = DivergenceVerdict.SelfEvident,
            Keys =
            [
                RecordComparison.Compare(
                    3,
                    new DivergentRecord(
                        "account/7"u8.ToArray(),
                        (byte[])[.. header, .. Flipped()],
                        (byte[])[.. header, .. Value],
                        IsExpectedKnown: true
                    ),
                    redact: false
                ),
            ],
            Checks = new DivergenceChecks { ExecutionRepeatedAgrees = true, ModelAgreed = false },
        };
    }
}
