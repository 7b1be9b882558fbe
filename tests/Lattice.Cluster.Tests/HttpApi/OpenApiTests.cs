using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lattice.Silo.HttpApi;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>Generates the document that nodes serve from their routes, and adds what the routes' signatures cannot say.</summary>
public sealed class OpenApiTests
{
    private const string WriteVariable = "LATTICE_WRITE_DOCS";

    [Fact]
    public async Task The_served_document_is_that_of_the_routes()
    {
        string path = Path.Combine(Repository.Root, "Lattice.Silo", "HttpApi", "openapi.json");
        string generated = await GenerateAsync();
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            await File.WriteAllTextAsync(path, generated);
        }

        Assert.True(
            (await File.ReadAllTextAsync(path)).ReplaceLineEndings("\n") == generated,
            $"openapi.json differs from the routes. Write it anew: "
                + $"{WriteVariable}=1 dotnet test tests/Lattice.Cluster.Tests -c Release --filter FullyQualifiedName~OpenApi"
        );
    }

    private static async Task<string> GenerateAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().ConfigureHttpJsonOptions(json => json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict);
        builder.Services.AddOpenApi(options =>
        {
            options.CreateSchemaReferenceId = type =>
                OpenApiOptions.CreateDefaultSchemaReferenceId(type)?.Replace("Report", "", StringComparison.Ordinal);
            options
                .AddSchemaTransformer(DescribeSchemaAsync)
                .AddOperationTransformer(DescribeOperationAsync)
                .AddDocumentTransformer(DescribeAsync);
        });
        await using WebApplication app = builder.Build();
        ApiRoutes.Map(app);
        await app.StartAsync();
        OpenApiDocument document = await app.Services.GetRequiredKeyedService<IOpenApiDocumentProvider>("v1").GetOpenApiDocumentAsync();
        return await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1) + "\n";
    }

    private static Task DescribeAsync(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken cancellation)
    {
        document.Info = new OpenApiInfo
        {
            Title = "Lattice",
            Version = "1",
            Description = "Reads, writes and watches the records of a cluster.",
        };
        document.Tags = null;
        document.AddComponent("token", new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer" });

        // A cluster may require no token.
        document.Security = [new() { [new OpenApiSecuritySchemeReference("token", document)] = [] }, []];
        return Task.CompletedTask;
    }

    private static Task DescribeSchemaAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellation)
    {
        // Fields that are null are left out.
        foreach (JsonPropertyInfo field in context.JsonTypeInfo.Properties.Where(field => field.IsGetNullable))
        {
            schema.Required?.Remove(field.Name);
        }

        if (context.JsonPropertyInfo is not { } property)
        {
            return Task.CompletedTask;
        }

        schema.Default = null;
        if (property.Name == "revision")
        {
            (schema.Type, schema.Format) = (JsonSchemaType.String, null);
        }
        else if (property.Name == "ttl")
        {
            (schema.Type, schema.Description) = (JsonSchemaType.String, Parameters.TimeToLive);
        }

        return Task.CompletedTask;
    }

    private static async Task DescribeOperationAsync(
        OpenApiOperation operation,
        OpenApiOperationTransformerContext context,
        CancellationToken cancellation
    )
    {
        operation.Tags = null;
        operation.Responses!["default"] = new OpenApiResponse
        {
            Description = "An error. Its outcome says whether a write may have been applied.",
            Content = await ContentAsync(Problems.ContentType, "Problem", typeof(ProblemReport)),
        };
        if (operation.OperationId is "getRecord" or "putRecord")
        {
            var tag = new OpenApiHeader
            {
                Description = "The revision, in quotes.",
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            };
            ((OpenApiResponse)operation.Responses["200"]).Headers = new Dictionary<string, IOpenApiHeader> { ["ETag"] = tag };
        }

        if (context.Description.HttpMethod != "GET")
        {
            (operation.Parameters ??= []).Add(
                new OpenApiParameter
                {
                    Name = IdempotencyKey.Header,
                    In = ParameterLocation.Header,
                    Description = IdempotencyKey.Description,
                    Schema = new OpenApiSchema { Type = JsonSchemaType.String },
                }
            );
        }

        // A route that declared its body would reject other content types, such as the default of curl.
        if (operation.OperationId == "putRecord")
        {
            operation.RequestBody = new OpenApiRequestBody
            {
                Required = true,
                Content = await ContentAsync(RecordRoutes.ValueType, "Stream", typeof(Stream)),
            };
        }
        else if (operation.OperationId == "runTransaction")
        {
            operation.RequestBody = new OpenApiRequestBody
            {
                Required = true,
                Content = await ContentAsync(ApiCall.Json, "TransactionInput", typeof(TransactionInput)),
            };
        }

        async Task<Dictionary<string, IOpenApiMediaType>> ContentAsync(string contentType, string name, Type type)
        {
            context.Document!.AddComponent(name, await context.GetOrCreateSchemaAsync(type, parameterDescription: null, cancellation));
            return new() { [contentType] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(name, context.Document) } };
        }
    }
}
