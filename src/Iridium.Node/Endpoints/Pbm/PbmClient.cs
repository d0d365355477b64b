using System.Net.Http.Json;
using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Endpoints;

/// <summary>Sends one command to a node's command endpoint and prints the answer.</summary>
public static class PbmClient
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <param name="output">For the answer.</param>
    /// <param name="errors">For what went wrong.</param>
    /// <param name="interrupted">Ends a command that does not end by itself.</param>
    public static async Task<ExitCode> Run(
        string endpoint, IReadOnlyList<string> words, bool json, TextWriter output, TextWriter errors,
        CancellationToken interrupted)
    {
        if (endpoint is "help" or "--help" || (words.Count == 1 && words[0] == "help"))
        {
            output.Write(PbmCommands.Help());
            return ExitCode.Ok;
        }
        if (SettingParser.PeerOf(endpoint) is not { } node)
        {
            return Tell(new($"`{endpoint}` is not a node's command endpoint", "iridium pbm",
                "give host:port, such as 127.0.0.1:9110; a node prints it when it starts"), errors);
        }
        (PbmRequest? request, UserError? error) = PbmCommands.Parse(words);
        if (request is null) return Tell(error!, errors);
        try
        {
            return await Ask(node, request, json, output, errors, interrupted);
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        catch (Exception broken) when (
            broken is HttpRequestException or OperationCanceledException or (IOException and not OutputLostException))
        {
            string cause = broken is OperationCanceledException ? "it did not answer in time" : broken.Message;
            return Tell(new($"no node answered: {cause}", node.ToString(),
                "is the node running? It prints its command endpoint when it starts", ExitCode.NotReached), errors);
        }
    }

    private static async Task<ExitCode> Ask(
        Endpoint node, PbmRequest request, bool json, TextWriter output, TextWriter errors,
        CancellationToken interrupted)
    {
        // A proxy of the environment is not meant for nodes.
        using var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = ConnectTimeout };
        using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        using var post = new HttpRequestMessage(HttpMethod.Post, $"http://{node}/")
        {
            Content = JsonContent.Create(request, PbmJson.Default.PbmRequest),
            Headers = { { PbmEndpoint.Header, $"{PbmProtocol.Number}" } },
        };
        using HttpResponseMessage response =
            await client.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, interrupted);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(interrupted));
        while (await reader.ReadLineAsync(interrupted) is { } text)
        {
            PbmReply? reply = Read(text);
            if (reply is PbmReply.Refused refused)
                return Tell(new(refused.What, $"node {node}", refused.Next, ExitCode.Stopped), errors);
            if (reply is null) return TellForeign(node, errors);
            string shown = json ? text : PbmText.Of(reply);
            if (shown.Length > 0) await output.WriteLineAsync(shown);
            await output.FlushAsync(interrupted);
        }
        return response.IsSuccessStatusCode ? ExitCode.Ok : TellForeign(node, errors);
    }

    private static ExitCode TellForeign(Endpoint node, TextWriter errors) => Tell(
        new("the answer is not in the protocol of pbm", node.ToString(),
            "is this the command endpoint of an Iridium node, of this version?", ExitCode.NotReached), errors);

    private static PbmReply? Read(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, PbmJson.Default.PbmReply);
        }
        catch (Exception foreign) when (foreign is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    private static ExitCode Tell(UserError error, TextWriter errors)
    {
        errors.Write(error.ToText());
        return error.Code;
    }
}
