using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Iridium.Node.Endpoints;

/// <summary>Carries out commands; each reply is sent as it is found.</summary>
public interface IPbmNode
{
    /// <param name="send">Waits while the client is slow.</param>
    /// <param name="gone">The client has hung up.</param>
    Task Answer(PbmRequest request, Func<PbmReply, Task> send, CancellationToken gone);
}

/// <summary>The command endpoint: a request is posted, and answered with lines of JSON.</summary>
internal sealed class PbmEndpoint(IPbmNode node)
{
    /// <summary>A page in a browser may post to this machine, but not with a header of its own unless it is allowed
    /// to.</summary>
    public const string Header = "X-Iridium-Protocol";

    // People may read it: a quote is a quote. Nobody puts it into a page.
    private static readonly PbmJson _json = new(new JsonSerializerOptions(PbmJson.Default.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    private static readonly PbmReply.Refused _noRequest = new(
        "this is not a request",
        $"use iridium pbm, or post {{\"command\":\"cluster show\"}} with the header {Header}: {PbmProtocol.Number}");

    public async Task Answer(HttpContext context, CancellationToken stopping)
    {
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        context.Response.ContentType = "application/x-ndjson";
        (PbmRequest? request, PbmReply.Refused? refusal) = await Read(context.Request, gone.Token);
        try
        {
            if (request is not null)
            {
                await node.Answer(request, reply => Send(context.Response, reply, gone.Token), gone.Token);
                return;
            }
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            await Send(context.Response, refusal!, gone.Token);
        }
        catch (OperationCanceledException) when (gone.IsCancellationRequested)
        {
            // The client has gone, or this node is about to.
        }
    }

    private static async Task<(PbmRequest? Request, PbmReply.Refused? Refusal)> Read(
        HttpRequest http, CancellationToken gone)
    {
        StringValues protocol = http.Headers[Header];
        if (http.Method != HttpMethods.Post || protocol.Count != 1 || http.Headers.Origin.Count > 0)
            return (null, _noRequest);
        if (protocol != $"{PbmProtocol.Number}")
            return (null, new($"this node speaks protocol {PbmProtocol.Number}, not {protocol}",
                "use the iridium of the node's own version"));
        try
        {
            PbmRequest? request = await JsonSerializer.DeserializeAsync(http.Body, PbmJson.Default.PbmRequest, gone);
            if (request is { Command: not null, Arguments: not null } && !request.Arguments.ContainsValue(null!))
                return Misuse(request) is { } refusal ? (null, refusal) : (request, null);
        }
        catch (JsonException)
        {
            // Told below.
        }
        return (null, _noRequest);
    }

    /// <summary>Not every client has checked: with its address missing or misspelled, a command would hit this node
    /// itself.</summary>
    private static PbmReply.Refused? Misuse(PbmRequest request)
    {
        if (PbmCommands.All.FirstOrDefault(one => one.Name == request.Command) is not { } command) return null;
        if (request.Arguments.Keys.Except(command.Arguments.Select(one => one.Name)).FirstOrDefault() is { } unknown)
            return new($"`{unknown}` is not an argument of {command.Name}", "`iridium pbm help` lists them");
        PbmArgument? missing =
            command.Arguments.FirstOrDefault(one => one.IsRequired && !request.Arguments.ContainsKey(one.Name));
        return missing is null ? null : new($"`{command.Name}` needs `{missing.Name}`", $"give {missing.Meaning}");
    }

    private static async Task Send(HttpResponse response, PbmReply reply, CancellationToken gone)
    {
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(reply, _json.PbmReply), (byte)'\n'];
        await response.Body.WriteAsync(line, gone);
        await response.Body.FlushAsync(gone);
    }
}
