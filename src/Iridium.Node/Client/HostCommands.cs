using System.CommandLine;
using System.Text.Json;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>host check</c>.</summary>
internal static class HostCommands
{
    private const int MaxListedDeployments = 10;

    public static Command Create(ClientCommands commands)
    {
        var file = new Argument<string>("file") { Description = "What the release writes with WriteHostContractAsync" };
        return new Command("host", "Check a release of an application's host functions")
        {
            commands.Define(
                "check",
                "Compare a release's contract with every version in use, in all tenants; exit with 1 if it breaks any",
                [file],
                (words, session) => CheckAsync(session, words.GetRequiredValue(file))
            ),
        };
    }

    private static async Task CheckAsync(ClientSession session, string file)
    {
        string contract;
        try
        {
            contract = await File.ReadAllTextAsync(file, session.Interrupted);
        }
        catch (Exception unreadable)
            when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException(
                new($"the contract cannot be read: {unreadable.Message}", file, "check the path")
            );
        }
        JsonElement report = (await session.Api.SendAsync(HttpMethod.Post, "/host/check", contract)).Body;
        JsonElement[] changes = report.Items("changes");
        if (changes.Length == 0)
        {
            string versions = ClientSession.Count(report.Number("versions"), "version");
            session.Print(report, $"The release can serve {versions} in use, and breaks none.");
            return;
        }
        session.Print(report, string.Join('\n', changes.Select(Describe)));
        throw new UserErrorException(
            new(
                "this release would stall instances",
                file,
                "keep a renamed name with [FormerName], give a new parameter a default, or keep the old function "
                    + "until no version uses it",
                ExitCode.Stopped
            )
        );
    }

    private static string Describe(JsonElement change)
    {
        string[] all = change.Texts("deployments");
        string more = all.Length > MaxListedDeployments ? ", and more; --output json lists all" : "";
        return $"{change.Text("message")}\n  {string.Join(", ", all.Take(MaxListedDeployments))}{more}".TrimEnd();
    }
}
