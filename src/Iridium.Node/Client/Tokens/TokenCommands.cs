using System.CommandLine;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>token create</c>, <c>token list</c> and <c>token revoke</c>.</summary>
internal static class TokenCommands
{
    public static Command Create()
    {
        var name = new TextArgument("name", "Who or what uses the token, for the audit log");
        var roles = new Option<string[]>("--role")
        {
            Description =
                "read, call, draft, deploy, approve, operate, monitor or admin; repeat it, or separate them by commas",
            Required = true,
            HelpName = "role",
        };
        roles.CompletionSources.Add("read", "call", "draft", "deploy", "approve", "operate", "monitor", "admin");
        var lifetime = new TextOption(
            "--expires-in",
            "duration",
            "How long it is valid, such as 90d; the default is no limit"
        );
        var id = new TextArgument("id", "The id that `token list` shows");
        return new Command("token", "Manage access tokens for the HTTP API")
        {
            new ClientCommand(
                "create",
                "Create a token and print its secret, once; --tenant binds it to a tenant",
                [name, roles, lifetime],
                async session =>
                {
                    string[] all = [.. session.Get(roles)!.SelectMany(list => list.Split(','))];
                    var body = new TokenRequest(session.Get(name), all, session.Tenant, session.Get(lifetime));
                    session.Print(await session.Api.PostAsync<NewToken>("/tokens", body), created => created.Secret);
                }
            ),
            new ClientCommand("list", "List tokens, without their secrets", [], ListAsync),
            new ClientCommand("revoke", "Make a token invalid for good", [id], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, $"/tokens/{ApiPath.Segment(session.Get(id))}");
                session.Report($"Revoked the token {session.Get(id)}.");
            }),
        };
    }

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session
                .ListAsync<TokenDetails>("/tokens")
                .Where(row => session.Tenant is null || row.Value.Tenant == session.Tenant),
            "There are no tokens. `iridium token create NAME --role admin` creates the first.",
            ("ID", row => row.Id),
            ("NAME", row => row.Name),
            ("ROLES", row => string.Join(',', row.Roles)),
            ("TENANT", row => row.Tenant ?? "*"),
            ("CREATED", row => row.CreatedAt),
            ("EXPIRES", row => row.IsRevoked ? "revoked" : ClientSession.Format(row.ExpiresAt))
        );
}
