using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Client.Http;

namespace Iridium.Actors.Features.Links;

/// <summary>Makes links for clients, and sends the calls of those who use them.</summary>
internal sealed class LinkCalls(ClientContext context)
{
    /// <inheritdoc cref="Links.LinkIssuer.IssueAsync"/>
    /// <param name="maker">The token that asks for the link, which the link does not outlast; otherwise null.</param>
    public async Task<string> CreateAsync(
        ProgramId id,
        LinkRequest request,
        TimeSpan? lifetime,
        string? apiUrl,
        AccessToken? maker,
        CancellationToken cancellationToken
    )
    {
        if (request.Arguments?.GetRawText() is [not ('{' or '['), ..])
            throw new ArgumentException(
                "The arguments must be an object of named ones or an array of positional ones."
            );
        var link = new LinkContent
        {
            Id = (ulong)context.Node.Environment.Random.NextInt64(),
            Function = request.Function,
            Arguments = Google.Protobuf.ByteString.CopyFromUtf8(request.Arguments?.GetRawText() ?? "[]"),
            IsJson = true,
            IsOnce = request.Once,
            Title = request.Title ?? "",
            Text = request.Text ?? "",
            Button = request.Button ?? "",
            Token = maker?.Id ?? "",
        };
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        TimeSpan? remaining = maker?.ExpiresAt - node.Clock.Now;
        if (lifetime > remaining)
            throw new ArgumentException(
                $"The link would outlast its token, which expires at {maker!.ExpiresAt:u}. "
                    + "Ask for a shorter time, or use a token that lasts longer."
            );
        if (lifetime is null && remaining < LinkContent.DefaultLifetime)
            lifetime = remaining;
        string url = await node.Links.IssueAsync(id, link, lifetime, apiUrl, cancellationToken).ConfigureAwait(false);
        await RejectMistypedAsync(link, cancellationToken).ConfigureAwait(false);
        string action = $"create {link.Describe()}, until {DateTimeOffset.FromUnixTimeMilliseconds(link.ExpiresAt):u}";
        context.Audit.Summarize(AuditScope.Current, id.Tenant, action);
        return url;
    }

    /// <summary>Sends a link's call. All uses of a link for one use have the same idempotency key.</summary>
    /// <param name="isForm">Whether the arguments are the fields of a form, which are all text.</param>
    /// <param name="retryKey">The same in each repetition of one use; null if each request is a new use.</param>
    /// <exception cref="IdempotencyKeyConflictException">The link has been used.</exception>
    public Task<CallId> SendAsync(
        LinkContent link,
        JsonArguments arguments,
        bool isForm,
        string? retryKey,
        CancellationToken cancellationToken
    )
    {
        // Whoever has a link must not reach the keys of the program's other callers.
        byte[]? retry = retryKey is null ? null : SHA256.HashData(Encoding.UTF8.GetBytes(retryKey));
        string? key =
            link.IsOnce ? $"link-{link.Id:x}"
            : retry is not null ? $"link-{link.Id:x}-{Convert.ToHexStringLower(retry, 0, 16)}"
            : null;
        long nonce = retry is null
            ? context.Node.Environment.Random.NextInt64()
            : BitConverter.ToInt64(HMACSHA256.HashData(retry, arguments.Utf8));
        var program = new ProgramHandle(link.ProgramId, context) { Link = link.ToUse(nonce, isForm) };
        return program.SendAsync(link.Function, [arguments], new() { IdempotencyKey = key }, cancellationToken);
    }

    /// <summary>Asks the instance, so that a mistake reaches the link's maker and not its user.</summary>
    private async Task RejectMistypedAsync(LinkContent link, CancellationToken cancellationToken)
    {
        string probe = $"globals()[{JsonSerializer.Serialize(link.Function)}] is None";
        IResponse response = await new ProgramHandle(link.ProgramId, context)
            .EvaluateAsync(probe, cancellationToken)
            .ConfigureAwait(false);
        if (response is Failed { Type: "KeyError" })
            throw new ArgumentException($"'{link.Program}' has no function {link.Function}(). Check its spelling.");
    }
}
