using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium.Errors;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>A function of a published deployment.</summary>
/// <param name="Name">The tool's name, which is unique in its list.</param>
/// <param name="KeyParameter">
/// The parameter that selects the instance. It is <c>key</c>, unless the function has one of that name.
/// </param>
internal sealed record DeploymentTool(
    string Name,
    string Deployment,
    int Version,
    string Function,
    string Description,
    string KeyParameter
)
{
    private static readonly JsonDocumentOptions Format = new() { MaxDepth = Replies.Json.MaxDepth };

    /// <param name="schemas">Null to accept any arguments here. The worker checks them all the same.</param>
    public Tool Describe(FunctionSchemas? schemas)
    {
        JsonObject input = schemas is null
            ? new() { ["type"] = "object", ["properties"] = new JsonObject() }
            : Parse(schemas.Arguments);
        input["properties"]![KeyParameter] = new JsonObject
        {
            ["type"] = "string",
            ["description"] =
                $"Selects the instance of {Deployment}. Each key has its own state. The default is empty.",
        };
        JsonObject result = schemas is null ? [] : Parse(schemas.Result);
        JsonObject output = Replies.SchemaOf(result);
        if (result.Remove("$defs", out JsonNode? definitions))
            output["$defs"] = definitions;
        return new Tool
        {
            Name = Name,
            Description = Description,
            InputSchema = JsonSerializer.SerializeToElement(input, Replies.Json),
            OutputSchema = JsonSerializer.SerializeToElement(output, Replies.Json),
        };
    }

    /// <summary>Separates the instance's key from the function's arguments.</summary>
    public (string Key, JsonArguments Arguments) Split(IDictionary<string, JsonElement>? given)
    {
        string key = ToolServer.TextOf(given, KeyParameter) ?? "";
        Dictionary<string, JsonElement> own = given?.Where(one => one.Key != KeyParameter).ToDictionary() ?? [];
        return (key, new JsonArguments(JsonSerializer.SerializeToElement(own, Replies.Json)));
    }

    private static JsonObject Parse(ReadOnlyMemory<byte> schema) =>
        JsonNode.Parse(schema.Span, null, Format)!.AsObject();
}

/// <summary>Finds the tools of the deployments that are published. It is thread-safe.</summary>
internal sealed class DeploymentTools(IReadOnlyList<string> published)
{
    /// <summary>Far more than a model can choose from. It bounds the work of one request.</summary>
    private const int MaxTools = 1000;

    /// <summary>The APIs of the common models accept no longer name.</summary>
    private const int MaxNameLength = 64;

    /// <summary>Tells apart tool names that were altered or shortened, and leaves most of each readable.</summary>
    private const int HashLength = 8;

    /// <summary>A call cannot name a longer function.</summary>
    private const int MaxFunctionLength = 256;

    /// <summary>Keeps one function's documentation from filling a model's context.</summary>
    private const int MaxDescriptionLength = 10_000;

    /// <summary>No model could read more bytes of schemas, so the further tools of a list get none.</summary>
    private const int MaxSchemaBytes = 2 << 20;

    /// <summary>What a cached tool or list takes apart from its characters.</summary>
    private const int ObjectBytes = 500;

    /// <summary>The tools of each version, without their names. A call thus needs no request to a worker.</summary>
    private readonly FairCache<DeploymentTool[]> _tools = new(32 << 20, tools =>
        ObjectBytes
        + tools.Sum(tool =>
            ObjectBytes + 2L * (tool.Function.Length + tool.Description.Length + tool.KeyParameter.Length)
        )
    );

    /// <summary>Lists the tools of a tenant's current versions, ordered by deployment.</summary>
    public async Task<List<DeploymentTool>> ListAsync(IridiumClient client, CancellationToken cancellationToken)
    {
        List<DeploymentTool> tools = [];
        HashSet<string> names = [.. BuiltInTools.Names];
        foreach (Deployment deployment in await FindPublishedAsync(client, cancellationToken).ConfigureAwait(false))
        {
            if (tools.Count == MaxTools)
                break;
            DeploymentTool[] own = await ReadAsync(client, deployment, cancellationToken).ConfigureAwait(false);
            foreach (DeploymentTool tool in own.Take(MaxTools - tools.Count))
            {
                string name = NameOf(deployment.Name, tool.Function, names);
                names.Add(name);
                tools.Add(tool with { Name = name });
            }
        }
        return tools;
    }

    /// <summary>Lists the tools with their schemas, which the tenant's worker writes.</summary>
    public async Task<List<Tool>> DescribeAsync(IridiumClient client, CancellationToken cancellationToken)
    {
        List<Tool> described = [];
        long bytes = 0;
        List<DeploymentTool> tools = await ListAsync(client, cancellationToken).ConfigureAwait(false);
        foreach (var own in tools.GroupBy(tool => (Name: tool.Deployment, tool.Version)))
        {
            IReadOnlyList<FunctionSchemas> schemas = [];
            try
            {
                if (bytes < MaxSchemaBytes)
                    schemas = await client
                        .GetDeploymentHandle(own.Key.Name)
                        .GetSchemasAsync(own.Key.Version, cancellationToken)
                        .ConfigureAwait(false);
            }
            catch (ProgramNotFoundException)
            {
                // It has been deleted since it was listed.
                continue;
            }
            bytes += schemas.Sum(one => (long)one.Arguments.Length + one.Result.Length);
            ILookup<string, FunctionSchemas> byFunction = schemas.ToLookup(one => one.Function);
            described.AddRange(own.Select(tool => tool.Describe(byFunction[tool.Function].FirstOrDefault())));
        }
        return described;
    }

    private static DeploymentTool ToolOf(Deployment deployment, FunctionDescription function)
    {
        HashSet<string> taken = [.. function.Parameters.Select(parameter => parameter.Name)];
        string key = "key";
        while (taken.Contains(key))
            key = $"instance_{key}";
        string description = function.Documentation ?? $"Calls {function.Signature} of {deployment.Name}.";
        return new DeploymentTool(
            "",
            deployment.Name,
            deployment.Version,
            function.Name,
            Excerpt.Of(description, MaxDescriptionLength),
            key
        );
    }

    /// <summary>Returns <c>deployment_function</c>. A name that is invalid or taken gets a hash at its end.</summary>
    private static string NameOf(string deployment, string function, HashSet<string> taken)
    {
        string plain = $"{deployment}_{function}";
        string safe = string.Concat(
            plain.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-' ? letter : '_')
        );
        if (safe == plain && plain.Length <= MaxNameLength && !taken.Contains(plain))
            return plain;
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{deployment}/{function}")));
        return $"{safe[..Math.Min(safe.Length, MaxNameLength - HashLength - 1)]}_{hash[..HashLength]}";
    }

    private async Task<List<Deployment>> FindPublishedAsync(IridiumClient client, CancellationToken cancellationToken)
    {
        if (published.Count == 0)
            return [];
        return await client
            .ListDeploymentsAsync(cancellationToken)
            .Where(deployment =>
                deployment.Kind == ProgramKind.Service && NamePattern.Matches(published, deployment.Name)
            )
            .Take(MaxTools)
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task<DeploymentTool[]> ReadAsync(
        IridiumClient client,
        Deployment deployment,
        CancellationToken cancellationToken
    )
    {
        // A deployment that replaces a deleted one starts at version 1 again, so the time is part of the key.
        string key = $"{deployment.Tenant}/{deployment.Name}/{deployment.Version}/{deployment.DeployedAt.UtcTicks}";
        if (_tools.Find(key) is { } known)
            return known;
        try
        {
            DeploymentInterface code = await client
                .GetDeploymentHandle(deployment.Name)
                .GetInterfaceAsync(deployment.Version, cancellationToken)
                .ConfigureAwait(false);
            IEnumerable<DeploymentTool> tools = code
                .Functions.Where(function => function.Name.Length <= MaxFunctionLength)
                .Select(function => ToolOf(deployment, function));
            return _tools.GetOrAdd(deployment.Tenant, key, [.. tools.Take(MaxTools)]);
        }
        catch (ProgramNotFoundException)
        {
            // It has been deleted since it was listed.
            return [];
        }
    }
}
