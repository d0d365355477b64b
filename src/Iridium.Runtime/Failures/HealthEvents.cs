using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Failures;

/// <summary>Makes the events that report health. Their publisher adds the id and the time.</summary>
/// <remarks>They have no message and no program's name, because erasing a subject would not reach them.</remarks>
internal static class HealthEvents
{
    public static StoredEvent Enabled(string deployment) =>
        Create(EventNames.Enabled, deployment, depth: 0, new() { ["deployment"] = deployment });

    /// <param name="depth">That of the call which has failed.</param>
    public static StoredEvent Failing(string deployment, string group, string type, SourceLocation place, int depth) =>
        Create(
            EventNames.Failing,
            deployment,
            depth,
            new()
            {
                ["deployment"] = deployment,
                ["group"] = group,
                ["exception"] = type.AsStored(),
                ["file"] = place.File.AsStored(),
                ["line"] = place.Line,
            }
        );

    public static StoredEvent Stalled(string deployment, string reason) =>
        Create(EventNames.Stalled, deployment, depth: 0, new() { ["deployment"] = deployment, ["reason"] = reason });

    /// <param name="depth">That of the failure which has been closed.</param>
    public static StoredEvent Recovered(string deployment, int depth) =>
        Create(EventNames.Recovered, deployment, depth, new() { ["deployment"] = deployment });

    public static StoredEvent NearlyFull(long storedBytes, long maxStoredBytes) =>
        Create(
            EventNames.NearlyFull,
            subject: "",
            depth: 0,
            new() { ["stored_bytes"] = storedBytes, ["max_stored_bytes"] = maxStoredBytes }
        );

    /// <summary>Returns whether an event is kept from a deployment that subscribes to its type.</summary>
    /// <remarks>Other loops end with a failure. Here, that failure would cause the next event.</remarks>
    public static bool Skips(StoredEvent published, string deployment) =>
        published.Type is EventNames.Enabled or EventNames.Failing or EventNames.Stalled or EventNames.Recovered
        && (published.Subject == deployment || published.Depth >= StoredEvent.MaxDepth);

    private static StoredEvent Create(string type, string subject, int depth, JsonObject data) =>
        new()
        {
            Type = type,
            Source = "/iridium",
            Subject = subject,
            // Only the failure that ends another loop is beyond the limit, and scripts must still learn of that one.
            Depth = depth > StoredEvent.MaxDepth ? StoredEvent.MaxDepth - 1 : Math.Max(0, depth),
            Json = JsonSerializer.SerializeToUtf8Bytes(data, PythonJson.Default).ToByteString(),
        };
}
