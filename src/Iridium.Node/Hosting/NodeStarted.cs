using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Node.Hosting;

/// <summary>The line that a daemon prints for the script that started it.</summary>
public sealed record NodeStarted(string Alias, string Cluster, string Http, string? RemoteShell, int ProcessId)
{
    public string ToText(bool asJson) =>
        asJson
            ? JsonSerializer.Serialize(this, NodeJson.Default.NodeStarted)
            : $"{Alias}: cluster {Cluster}, HTTP {Http}{(RemoteShell is null ? "" : $", remote shell {RemoteShell}")}"
                + $", process {ProcessId}";
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(NodeStarted))]
internal sealed partial class NodeJson : JsonSerializerContext;
