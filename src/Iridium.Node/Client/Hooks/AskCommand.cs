using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>ask</c>, which prints a line for each answer, and fails if a deployment has.</summary>
internal static class AskCommand
{
    public static Command Create()
    {
        var hook = new TextArgument("hook", "The hook's name, such as booking.check");
        var data = new OptionalArgument("data", "JSON, or else a string");
        var subject = new TextOption("--subject", "key", "Whom or what the request is about");
        var timeout = new TextOption("--timeout", "duration", "The deadline, such as 250ms or 2s; at most 30s");

        async Task AskAsync(ClientSession session)
        {
            var body = new { subject = session.Get(subject), timeout = session.Get(timeout) };
            // The data goes as it was written, so that the node judges it.
            string attributes = JsonSerializer.Serialize(body, ClientJson.Options)[..^1];
            string json = session.Get(data) is { } word ? CallArguments.ValueOf(word) : "null";
            var asked = await session.Api.PostAsync<HookResult<JsonElement>>(
                $"/ask/{ApiPath.Segment(session.Get(hook))}",
                $"{attributes},\"data\":{json}}}"
            );
            var (answers, failures) = (asked.Value.Answers, asked.Value.Failures);
            if (session.Json || answers.Count > 0)
                session.Print(asked, _ =>
                    string.Join('\n', answers.Select(one => $"{one.Deployment}: {one.Value.GetRawText()}"))
                );
            else if (failures.Count == 0)
                session.Warn($"No deployment in {session.TenantText} has an answer.");
            if (failures.Count > 0)
                throw new UserErrorException(
                    string.Join(
                        '\n',
                        failures.Select(one =>
                            one.Deployment is null ? one.Reason : $"{one.Deployment} has not answered: {one.Reason}"
                        )
                    ),
                    session.Api.Address,
                    "`iridium runs --status failed` lists the failed asks.",
                    ExitCode.Stopped
                );
        }

        return new ClientCommand("ask", "Ask a hook, and print the answers", [hook, data, subject, timeout], AskAsync);
    }
}
