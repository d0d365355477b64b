using System.CommandLine;
using Iridium.Actors.Features.Contracts;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>host check</c>.</summary>
internal static class HostCommands
{
    /// <summary>Keeps a change that affects many deployments readable. The JSON output lists them all.</summary>
    private const int MaxListedDeployments = 10;

    public static Command Create()
    {
        var file = new TextArgument("file", "What the release writes with WriteHostContractAsync");
        return new Command("host", "Check a release of an application's host functions")
        {
            new ClientCommand(
                "check",
                "Compare a release's contract with every version in use, in all tenants; exit with 1 if it breaks any",
                [file],
                session => CheckAsync(session, session.Get(file))
            ),
        };
    }

    private static async Task CheckAsync(ClientSession session, string file)
    {
        string contract = await FileCommands.ReadTextAsync(session, file, "the contract");
        Received<HostContractReport> received = await session.Api.PostAsync<HostContractReport>(
            "/host/check",
            contract
        );
        session.Print(received, Describe);
        if (received.Value.Changes.Count == 0)
            return;
        if (received.Value.Changes.All(change => Palladium.Linkage.HostSignatures.IsEvent(change.Function)))
            throw new UserErrorException(
                "this release would break the handlers of its events",
                file,
                "publish a new event type beside the old one until no version subscribes to that; a rename needs only "
                    + "[FormerName]",
                ExitCode.Stopped
            );
        bool isOldCode = received.Value.Changes.All(change => change.IsOldCode);
        throw new UserErrorException(
            isOldCode
                ? "this release would fail workflows that wait on old code"
                : "this release would stall instances",
            file,
            isOldCode
                ? "move them with `iridium retry DEPLOYMENT --waiting`, or keep the old function "
                    + "until they have finished"
                : "keep the old function beside the new one until no version uses it; a rename needs only "
                    + "[FormerName], and a new parameter only a default",
            ExitCode.Stopped
        );
    }

    private static string Describe(HostContractReport report)
    {
        string versions = ClientSession.Count(report.Versions, "version");
        string changes = string.Join('\n', report.Changes.Select(Describe));
        if (report.AlreadyBroken is not [_, ..])
            return changes.Length > 0 ? changes : $"The release can serve {versions} in use, and breaks none.";
        string verdict =
            changes.Length > 0 ? changes : $"The release breaks nothing that works today, in {versions} in use.";
        string broken = string.Join('\n', report.AlreadyBroken.Select(Describe));
        return $"{verdict}\nThe running application cannot serve these either:\n{broken}";
    }

    private static string Describe(BreakingChange change)
    {
        IReadOnlyList<string> all = change.Deployments;
        string more = all.Count > MaxListedDeployments ? ", and more; --output json lists all" : "";
        return $"{change.Message}\n  {string.Join(", ", all.Take(MaxListedDeployments))}{more}".TrimEnd();
    }
}
