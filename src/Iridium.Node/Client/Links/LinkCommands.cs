using System.CommandLine;

namespace Iridium.Node.Client;

/// <summary><c>links revoke</c>.</summary>
internal static class LinkCommands
{
    public static Command Create()
    {
        Option<bool> yes = ClientCommand.NewYesOption();

        async Task RevokeAsync(ClientSession session)
        {
            if (!session.Get(yes))
                await session.ConfirmAsync("Revoke all of the tenant's links for good, including those in sent mail");
            await session.Api.SendAsync(HttpMethod.Delete, "/links");
            session.Report("Revoked all links. New ones can be made at once.");
        }

        Command revoke = new ClientCommand("revoke", "Revoke all links that the tenant has made", [yes], RevokeAsync);
        return new Command("links", "Manage the signed URLs that need no token") { revoke };
    }
}
