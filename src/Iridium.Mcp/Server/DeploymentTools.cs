using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium;
using Microsoft.Extensions.Caching.Memory;
using ModelContextProtocol.Protocol;

namespace Iridium.Mcp.Server;

/// <summary>A function of a published deployment.</summary>
/// <param name="Name">The tool's name, which is unique in its list.</param>
internal sealed record DeploymentTool(string Name, string Deployment, PythonInterface Code, PythonFunction Function)
{
    /// <summary>
    /// The parameter that selects the instance. It is <c>key</c>, unless the function has one of that name.
    /// </summary>
    public string KeyParameter
    {
        get
        {
            JsonObject own = Function.GetArgumentsSchema()["properties"]!.AsObject();
            string name = "key";
            while (own.ContainsKey(name))
                name = $"instance_{name}";
            return name;
        }
    }

    public Tool Describe()
    {
        JsonObject input = Function.GetArgumentsSchema();
        input["properties"]![KeyParameter] = new JsonObject
        {
            ["type"] = "string",
            ["description"] =
                $"Selects the instance of {Deployment}. Each key has its own state. The default is empty.",
        };
        return new Tool
        {
            Name = Name,
            Description = Function.Documentation ?? $"Calls {Function.Signature} of {Deployment}.",
            InputSchema = ToolSchemas.Complete(input, Code),
            OutputSchema = ToolSchemas.Complete(Replies.SchemaOf(Function.GetResultSchema()), Code),
        };
    }

    /// <summary>Separates the instance's key from the function's arguments, and checks those.</summary>
    /// <exception cref="ArgumentException">The arguments do not match the function.</exception>
    public (string Key, PythonArguments Arguments) Bind(IDictionary<string, JsonElement>? given)
    {
        string parameter = KeyParameter;
        string key = ToolServer.TextOf(given, parameter) ?? "";
        Dictionary<string, JsonElement> own = given?.Where(argument => argument.Key != parameter).ToDictionary() ?? [];
        return (key, Code.Bind(Function.Name, JsonSerializer.SerializeToElement(own)));
    }
}

/// <summary>Finds the tools of the deployments that are published. It is thread-safe.</summary>
internal sealed class DeploymentTools(IReadOnlyList<string> published) : IDisposable
{
    /// <summary>Far more than a model can choose from. It bounds the work of one request.</summary>
    private const int MaxTools = 1000;

    /// <summary>The APIs of the common models accept no longer name.</summary>
    private const int MaxNameLength = 64;

    private const int HashLength = 8;
    private const long MaxCachedCharacters = 16 << 20;

    /// <summary>What a cached interface takes apart from its source, in characters.</summary>
    private const int EntryCharacters = 2000;

    private readonly MemoryCache _interfaces = new(new MemoryCacheOptions { SizeLimit = MaxCachedCharacters });

    /// <summary>Lists the tools of a tenant's current versions, ordered by deployment.</summary>
    public async Task<List<DeploymentTool>> ListAsync(IIridiumClient client, CancellationToken cancellationToken)
    {
        List<DeploymentTool> tools = [];
        HashSet<string> names = [.. BuiltInTools.Names];
        foreach (Deployment deployment in await FindPublishedAsync(client, cancellationToken).ConfigureAwait(false))
        {
            PythonInterface code = await ReadAsync(client, deployment, cancellationToken).ConfigureAwait(false);
            foreach (PythonFunction function in code.Functions.Take(MaxTools - tools.Count))
            {
                string name = NameOf(deployment.Name, function.Name, names);
                names.Add(name);
                tools.Add(new DeploymentTool(name, deployment.Name, code, function));
            }
        }
        return tools;
    }

    public void Dispose() => _interfaces.Dispose();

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

    private async Task<List<Deployment>> FindPublishedAsync(IIridiumClient client, CancellationToken cancellationToken)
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

    private async Task<PythonInterface> ReadAsync(
        IIridiumClient client,
        Deployment deployment,
        CancellationToken cancellationToken
    )
    {
        // A deployment that replaces a deleted one starts at version 1 again, so the time is part of the key.
        var key = (deployment.Tenant, deployment.Name, deployment.Version, deployment.DeployedAt);
        if (_interfaces.TryGetValue(key, out PythonInterface? known))
            return known!;
        try
        {
            PythonInterface code = await client
                .GetDeploymentHandle(deployment.Name)
                .GetInterfaceAsync(deployment.Version, cancellationToken)
                .ConfigureAwait(false);
            long size = EntryCharacters + code.Modules.Sum(module => (long)module.Text.Length);
            return _interfaces.Set(key, code, new MemoryCacheEntryOptions { Size = size });
        }
        catch (ProgramNotFoundException)
        {
            // It has been deleted since it was listed.
            return PythonInterface.Empty;
        }
    }
}
