using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>secrets set</c>, <c>list</c>, <c>delete</c> and <c>rotate</c>.</summary>
internal static class SecretCommands
{
    public static Command Create(ClientCommands commands)
    {
        var name = new Argument<string>("name") { Description = "The name that programs pass as secret=" };
        var host = new Option<string>("--host")
        {
            Description = "The only host and port that it is sent to, such as api.stripe.com or example.com:8443",
            Required = true,
            HelpName = "host",
        };
        var paths = new Option<string[]>("--path")
        {
            Description = "Send it only to this path and those below it, such as /v1/refunds; can be repeated",
            HelpName = "path",
        };
        Option<string> header = Text("--header", "header", "Send it in this header, such as Authorization");
        header.CompletionSources.Add("Authorization", "X-Api-Key");
        Option<string> template = Text("--template", "text", "The whole header, such as 'Bearer {value}'");
        Option<string> basic = Text("--basic", "user", "Send it as this user's password, in Basic authentication");
        Option<string> query = Text("--query", "parameter", "Send it in this query parameter, such as api_key");
        Option<string> tokenUrl = Text("--oauth-token-url", "url", "Exchange it here for an OAuth access token");
        Option<string> clientId = Text("--oauth-client-id", "id", "The OAuth client whose secret it is");
        Option<string> scope = Text("--oauth-scope", "scopes", "The OAuth scopes, separated by spaces");
        Option<string> audience = Text("--oauth-audience", "audience", "The OAuth audience, if the server needs one");
        var file = new Option<string>("--from-file")
        {
            Description = "Read the value from this file instead of standard input",
            HelpName = "file",
        };

        string PathOf(ParseResult words) => $"/secrets/{ApiClient.Segment(words.GetRequiredValue(name))}";
        return new Command("secrets", "Manage credentials that programs can send but not read")
        {
            commands.Define(
                "set",
                "Store a secret, whose value is read from standard input",
                [name, host, paths, header, template, basic, query, tokenUrl, clientId, scope, audience, file],
                async (words, session) =>
                {
                    var oauth = new JsonObject
                    {
                        ["tokenUrl"] = words.GetValue(tokenUrl),
                        ["clientId"] = words.GetValue(clientId),
                        ["scope"] = words.GetValue(scope),
                        ["audience"] = words.GetValue(audience),
                    };
                    var body = new JsonObject
                    {
                        ["host"] = words.GetValue(host),
                        ["paths"] = words.GetValue(paths) is [_, ..] given ? new JsonArray([.. given]) : null,
                        ["header"] = words.GetValue(header),
                        ["template"] = words.GetValue(template),
                        ["basic"] = words.GetValue(basic),
                        ["query"] = words.GetValue(query),
                        ["oauth"] = oauth.Any(field => field.Value is not null) ? oauth : null,
                    };
                    RequireOnePlace(body);
                    body["value"] = await ReadValueAsync(words.GetValue(file), session);
                    await session.Api.SendAsync(HttpMethod.Put, PathOf(words), body.ToJsonString());
                    session.Confirm($"Stored the secret {words.GetValue(name)} for https://{words.GetValue(host)}.");
                }
            ),
            commands.Define("list", "List secrets, without their values", [], (_, session) => ListAsync(session)),
            commands.Define("delete", "Delete a secret", [name], async (words, session) =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(words));
                session.Confirm($"Deleted the secret {words.GetValue(name)}.");
            }),
            commands.Define("rotate", "Encrypt all tenants' secrets with the node's first key", [], (_, session) =>
                RotateAsync(session)
            ),
        };
    }

    private static Option<string> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    /// <summary>The node checks this too, but only after the user has typed the value.</summary>
    private static void RequireOnePlace(JsonObject body)
    {
        bool isOne = ((string[])["header", "basic", "query", "oauth"]).Count(place => body[place] is not null) == 1;
        if (!isOne || (body["oauth"] is { } oauth && (oauth["tokenUrl"] is null || oauth["clientId"] is null)))
            throw new UserErrorException(
                new(
                    "a secret needs exactly one place in the request",
                    "iridium secrets set",
                    "pass one of --header, --basic, --query, and --oauth-token-url with --oauth-client-id"
                )
            );
    }

    /// <remarks>The value is never an argument, which other users and the shell's history would see.</remarks>
    private static async Task<string> ReadValueAsync(string? file, ClientSession session)
    {
        if (file is null && !Console.IsInputRedirected)
            return await Task.Run(() => Prompt(session.Errors)).WaitAsync(session.Interrupted);
        try
        {
            Task<string> reading = file is null
                ? Task.Run(Console.In.ReadToEnd)
                : File.ReadAllTextAsync(file, session.Interrupted);
            return (await reading.WaitAsync(session.Interrupted)).Trim();
        }
        catch (Exception unreadable)
            when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException(
                new($"the value cannot be read: {unreadable.Message}", file ?? "standard input", "check the path")
            );
        }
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
            session.Api.ListAsync("/secrets"),
            "There are no secrets. `iridium secrets set NAME --host HOST --header HEADER` stores one.",
            ("NAME", row => row.Text("name")),
            ("HOST", row => row.Text("host")),
            ("PATHS", row =>
                row.Field("paths").ValueKind == JsonValueKind.Array ? string.Join(',', row.Items("paths")) : "all"
            ),
            ("PLACE", row => row.Text("place")),
            ("UPDATED", row => ClientSession.Format(row.Time("updatedAt")))
        );

    private static async Task RotateAsync(ClientSession session)
    {
        JsonElement rotation = await session.Api.PostAsync("/store/rotate-secrets");
        session.Print(rotation, $"Encrypted {rotation.Number("rotated"):N0} secret(s) with the node's first key.");
        if (rotation.Number("unreadable") is > 0 and var unreadable)
            throw new UserErrorException(
                new(
                    $"{unreadable:N0} secret(s) cannot be decrypted with the node's keys",
                    session.Api.Address,
                    "add their key to iridium.secrets.keys and rotate again, or set them again",
                    ExitCode.Stopped
                )
            );
    }
}
