using System.CommandLine;
using Iridium.Actors;
using Iridium.Actors.Features.Webhooks;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>webhooks create</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class WebhookCommands
{
    public static Command Create()
    {
        var name = new TextArgument("name", "Its events have the type webhook.NAME");
        var verify = new TextOption("--verify", "scheme", "How the sender signs");
        verify.AcceptOnlyFromAmong(WebhookScheme.All).Required = true;
        var header = new TextOption("--header", "header", "For hmac: the header with the signature");
        var prefix = new TextOption("--prefix", "text", "For hmac: what precedes it, such as sha256=");
        var encoding = new TextOption("--encoding", "encoding", "For hmac: hex (default) or base64");
        encoding.AcceptOnlyFromAmong(WebhookScheme.Encodings);
        var algorithm = new TextOption("--algorithm", "hash", "For hmac: sha256 (default), sha1 or sha512");
        algorithm.AcceptOnlyFromAmong(WebhookScheme.Algorithms);
        var time = new TextOption("--timestamp-prefix", "text", "For hmac: what precedes a signed time");
        var token = new TextOption("--verify-token", "text", "For meta: the token of its handshake");
        var file = new TextOption("--from-file", "file", "Read the keys from this file");

        string PathOf(ClientSession session) => $"/webhooks/{ApiPath.Segment(session.Get(name))}";
        return new Command("webhooks", "Manage the URLs at which other services deliver events")
        {
            new ClientCommand(
                "create",
                "Create or change a webhook, and print its URL; standard input has its keys, one on each line",
                [name, verify, header, prefix, encoding, algorithm, time, token, file],
                async session =>
                {
                    bool hasKeys = WebhookScheme.Signed.Contains(session.Get(verify)) || session.Get(file) is not null;
                    string keys = hasKeys ? await SecretCommands.ReadValueAsync(session.Get(file), session) : "";
                    const StringSplitOptions Lines =
                        StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
                    var body = new WebhookOptions
                    {
                        Verify = session.Get(verify)!,
                        Keys = keys.Split('\n', Lines),
                        VerifyToken = session.Get(token),
                        Header = session.Get(header),
                        Prefix = session.Get(prefix),
                        Encoding = session.Get(encoding),
                        Algorithm = session.Get(algorithm),
                        TimestampPrefix = session.Get(time),
                    };
                    var created = await session.Api.SendAsync<WebhookDescription>(
                        HttpMethod.Put,
                        PathOf(session),
                        body
                    );
                    session.Print(created, webhook => webhook.Url!);
                }
            ),
            new ClientCommand("list", "List webhooks, with what has arrived", [], ListAsync),
            new ClientCommand("delete", "Delete a webhook, and so its URL", [name], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(session));
                session.Report($"Deleted the webhook {session.Get(name)}.");
            }),
        };
    }

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<WebhookDescription>("/webhooks"),
            $"There are no webhooks in {session.TenantText}. "
                + "`iridium webhooks create NAME --verify SCHEME` creates one.",
            ("NAME", row => row.Name),
            ("VERIFY", row => row.Verify),
            ("URL", row => row.Url),
            ("ACCEPTED", row => row.Activity?.Accepted),
            ("DUPLICATES", row => row.Activity?.Duplicates),
            ("REJECTED", row => row.Activity?.Rejected),
            ("LAST REJECTION", row => row.Activity?.LastRejection)
        );
}
