using System.Text.Json;
using System.Text.RegularExpressions;

namespace Iridium.MultiNode.Processes;

/// <summary>Sends commands, one at a time, to a process of Iridium.MultiNode.App.</summary>
internal sealed class Application(NodeProcess process)
{
    public NodeProcess Process => process;

    public Task Deploy(string name, string file) => Execute($"deploy {name} {file}");

    public Task Start(string program, Application on) => Execute($"start {program} {on.Process.Name}");

    public async Task<T> Call<T>(string program, string function, params object[] arguments) =>
        (await Execute($"call {program} {function} {JsonSerializer.Serialize(arguments)}")).Deserialize<T>()!;

    public async Task<JsonElement> Execute(string command)
    {
        (JsonElement result, string? error) = await TryExecute(command);
        Assert.True(error is null, $"{command}: {error}");
        return result;
    }

    /// <returns>The result, or the type and message of the exception.</returns>
    public async Task<(JsonElement Result, string? Error)> TryExecute(string command)
    {
        await process.Type(command);
        Match reply = await process.Says("^([=!]) (.*)");
        return reply.Groups[1].Value == "="
            ? (JsonElement.Parse(reply.Groups[2].Value), null)
            : (default, reply.Groups[2].Value);
    }
}
