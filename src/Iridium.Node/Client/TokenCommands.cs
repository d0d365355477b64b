using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Iridium.Node.Client;

/// <summary><c>token create</c>, <c>token list</c> and <c>token revoke</c>.</summary>
internal static class TokenCommands
{
    public static Command Create(ClientCommands commands)
    {
        var name = new Argument<string>("name") { Description = "Who or what uses the token, for the audit log" };
        var roles = new Option<string[]>("--role")
        {
            Description = "read, call, deploy, approve, operate or admin; repeat it, or separate them by commas",
            Required = true,
            HelpName = "role",
        };
        roles.CompletionSources.Add("read", "call", "deploy", "approve", "operate", "admin");
        var lifetime = new Option<string>("--expires-in")
        {
            Description = "How long it is valid, such as 90d; the default is no limit",
            HelpName = "duration",
        };
        var id = new Argument<string>("id") { Description = "The id that `token list` shows" };
        return new Command("token", "Manage access tokens for the HTTP API")
        {
            commands.Define(
                "create",
                "Create a token and print its secret, once; --tenant binds it to a tenant",
                [name, roles, lifetime],
                async (words, session) =>
                {
                    JsonElement created = await session.Api.PostAsync(
                        "/tokens",
                        new JsonObject
                        {
                            ["name"] = words.GetValue(name),
                            ["tenant"] = session.Tenant,
                            ["expiresIn"] = words.GetValue(lifetime),
                            ["roles"] = new JsonArray([
                                .. words
                                    .GetRequiredValue(roles)
                                    .SelectMany(list => list.Split(','))
                                    .Select(role => (JsonNode)role),
                            ]),
                        }
                    );
                    session.Print(created, created.Text("secret"));
                }
            ),
            commands.Define("list", "List tokens, without their secrets", [], (_, session) => ListAsync(session)),
            commands.Define("revoke", "Make a token invalid for good", [id], async (words, session) =>
            {
                await session.Api.SendAsync(
                    HttpMethod.Delete,
                    $"/tokens/{ApiClient.Segment(words.GetRequiredValue(id))}"
                );
                session.Confirm($"Revoked the token {words.GetValue(id)}.");
            }),
        };
    }

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session
                .Api.ListAsync("/tokens")
                .Where(row => session.Tenant is null || row.Text("tenant") == session.Tenant),
            "There are no tokens. `iridium token create NAME --role admin` creates the first.",
            ("ID", row => row.Text("id")),
            ("NAME", row => row.Text("name")),
            ("ROLES", row => string.Join(',', row.Texts("roles"))),
            ("TENANT", row => row.TextOrNull("tenant") ?? "*"),
            ("CREATED", row => ClientSession.Format(row.Time("createdAt"))),
            ("EXPIRES", row => row.Flag("isRevoked") ? "revoked" : ClientSession.Format(row.Time("expiresAt")))
        );
}
