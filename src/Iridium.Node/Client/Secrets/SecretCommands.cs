using System.CommandLine;
using System.Text;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>secrets set</c>, <c>list</c>, <c>delete</c> and <c>rotate</c>.</summary>
internal static class SecretCommands
{
    public static Command Create()
    {
        var name = new TextArgument("name", "The name that programs pass as secret=");
        var host = new Option<string>("--host")
        {
            Description = "The only host and port that it is sent to, such as api.stripe.com or example.com:8443",
            Required = true,
            HelpName = "host",
        };
        var paths = new ValueOption<string[]>(
            "--path",
            "path",
            "Send it only to this path and those below it, such as /v1/refunds; can be repeated"
        );
        var header = new TextOption("--header", "header", "Send it in this header, such as Authorization");
        header.CompletionSources.Add("Authorization", "X-Api-Key");
        var template = new TextOption("--template", "text", "The whole header, such as 'Bearer {value}'");
        var basic = new TextOption("--basic", "user", "Send it as this user's password, in Basic authentication");
        var query = new TextOption("--query", "parameter", "Send it in this query parameter, such as api_key");
        var segment = new TextOption("--segment", "path", "Send it in a path that starts so, such as '/bot{value}'");
        var tokenUrl = new TextOption("--oauth-token-url", "url", "Exchange it here for an OAuth access token");
        var clientId = new TextOption("--oauth-client-id", "id", "The OAuth client whose secret it is");
        var scope = new TextOption("--oauth-scope", "scopes", "The OAuth scopes, separated by spaces");
        var audience = new TextOption("--oauth-audience", "audience", "The OAuth audience, if the server needs one");
        var sign = new TextOption("--sign", "scheme", "Sign requests with it: standard, for Standard Webhooks");
        Option[] uses =
        [
            host,
            paths,
            header,
            template,
            basic,
            query,
            segment,
            tokenUrl,
            clientId,
            scope,
            audience,
            sign,
        ];
        var file = new TextOption("--from-file", "file", "Read the value from this file instead of standard input");

        string PathOf(ClientSession session) => $"/secrets/{ApiPath.Segment(session.Get(name))}";
        return new Command("secrets", "Manage credentials that programs can send but not read")
        {
            new ClientCommand(
                "set",
                "Store a secret, whose value is read from standard input",
                [name, .. uses, file],
                async session =>
                {
                    bool hasOAuth = new[] { tokenUrl, clientId, scope, audience }.Any(one =>
                        session.Get(one) is not null
                    );
                    OAuthClient? oauth = (session.Get(tokenUrl), session.Get(clientId)) is ({ } url, { } client)
                        ? new()
                        {
                            TokenUrl = url,
                            ClientId = client,
                            Scope = session.Get(scope),
                            Audience = session.Get(audience),
                        }
                        : null;
                    int places = new[] { header, basic, query, segment, sign }.Count(one =>
                        session.Get(one) is not null
                    );
                    // The node checks this too, but only after the user has typed the value.
                    if (hasOAuth ? places > 0 || oauth is null : places != 1)
                        throw session.Misuse(
                            "a secret needs exactly one place in the request",
                            "pass one of --header, --basic, --query, --segment, --sign, and --oauth-token-url "
                                + "with --oauth-client-id"
                        );
                    var body = new SecretRequest
                    {
                        Host = session.Get(host)!,
                        Paths = session.Get(paths) is [_, ..] given ? given : null,
                        Header = session.Get(header),
                        Template = session.Get(template),
                        Basic = session.Get(basic),
                        Query = session.Get(query),
                        Segment = session.Get(segment),
                        OAuth = oauth,
                        Sign = session.Get(sign),
                        Value = await ReadValueAsync(session.Get(file), session),
                    };
                    await session.Api.SendAsync(HttpMethod.Put, PathOf(session), body);
                    session.Report($"Stored the secret {session.Get(name)} for https://{session.Get(host)}.");
                }
            ),
            new ClientCommand("list", "List secrets, without their values", [], ListAsync),
            new ClientCommand("delete", "Delete a secret", [name], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(session));
                session.Report($"Deleted the secret {session.Get(name)}.");
            }),
            new ClientCommand("rotate", "Encrypt all tenants' secrets with the node's first key", [], RotateAsync),
        };
    }

    /// <remarks>The value is never an argument, which other users and the shell's history would see.</remarks>
    public static async Task<string> ReadValueAsync(string? file, ClientSession session)
    {
        if (file is null && !Console.IsInputRedirected)
            return await Task.Run(() => Prompt(session.Errors)).WaitAsync(session.Interrupted);
        return (await FileCommands.ReadTextAsync(session, file, "the value")).Trim();
    }

    private static string Prompt(TextWriter errors)
    {
        errors.Write("Value (not shown): ");
        errors.Flush();
        var value = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
                value.Length = Math.Max(0, value.Length - 1);
            else if (!char.IsControl(key.KeyChar))
                value.Append(key.KeyChar);
        }
        errors.WriteLine();
        return value.ToString().Trim();
    }

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<SecretSummary>("/secrets"),
            $"There are no secrets in {session.TenantText}. "
                + "`iridium secrets set NAME --host HOST --header HEADER` stores one.",
            ("NAME", row => row.Name),
            ("HOST", row => row.Host),
            ("PATHS", row => string.Join(',', row.Paths ?? ["all"])),
            ("PLACE", row => row.Place),
            ("UPDATED", row => row.UpdatedAt)
        );

    private static async Task RotateAsync(ClientSession session)
    {
        Received<SecretRotation> result = await session.Api.PostAsync<SecretRotation>("/store/rotate-secrets");
        session.Print(result, rotation => $"Encrypted {rotation.Rotated:N0} secret(s) with the node's first key.");
        if (result.Value.Unreadable is > 0 and var unreadable)
            throw session.Stopped(
                $"{unreadable:N0} secret(s) cannot be decrypted with the node's keys",
                "add their key to iridium.secrets.keys and rotate again, or set them again"
            );
    }
}
