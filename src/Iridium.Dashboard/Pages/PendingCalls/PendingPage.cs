using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The pending calls of a tenant, with the forms that decide them.</summary>
/// <remarks>The page is not live, so that no call moves under the pointer of someone who is about to approve.</remarks>
internal static class PendingPage
{
    public static async Task<Html> RenderAsync(Visit visit)
    {
        var query = new PendingCallQuery { Program = visit.Text("program"), After = visit.Text("after") };
        IAsyncEnumerable<PendingCall> all = visit.Client.PendingCalls.ListAsync(query, visit.Cancellation);
        (List<PendingCall> calls, Html pager) = await ReadPageAsync(visit, all, ShortPageSize, call => call.Id);
        Html empty = H($"No call is pending. Calls that wait for an approval or an answer appear here.");
        Html list =
            calls.Count > 0
                ? Each(calls, call => Render(visit, call))
                : $"""<section class="card">{Empty(empty)}</section>""";
        Html title = $"""<div class="title"><h1>{T("Pending calls")}</h1>{ScopeChip(visit)}</div>""";
        return Layout.Render(
            visit,
            T("Pending"),
            visit.IsConsole ? "activity" : "pending",
            $"""<div class="single">{title}{list}{pager}</div>"""
        );
    }

    public static async Task<Html> CompleteAsync(Visit visit)
    {
        object? result = visit.Field("result") is { Length: > 0 } text ? ProgramActions.JsonOrText(text) : null;
        string id = visit.Text("id") ?? "";
        var call = await visit.Client.PendingCalls.CompleteAsync(id, result, visit.Caller.Name, visit.Cancellation);
        return Done(
            call.Kind == PendingCallKind.Approval ? H($"The call was approved.") : H($"The call was completed.")
        );
    }

    public static async Task<Html> FailAsync(Visit visit)
    {
        string message = visit.Field("message");
        string id = visit.Text("id") ?? "";
        var call = await visit.Client.PendingCalls.FailAsync(id, message, visit.Caller.Name, visit.Cancellation);
        return Done(call.Kind == PendingCallKind.Approval ? H($"The call was rejected.") : H($"The call was failed."));
    }

    private static Html Render(Visit visit, PendingCall call) =>
        Card(
            $"{call.Function}()",
            $"""
            <div class="pending"><p>{call.Description}</p>
            <p class="muted">{H($"From {ProgramLink(visit, call.Program)}, {Time(call.CreatedAt)}.")}
            {H($"It expires {Time(call.ExpiresAt)}.")}</p>
            <pre tabindex="0">{Invisible.Escape(ProgramActions.Indent(call.Arguments))}</pre>
            {(visit.Can(IridiumRoles.Approve) ? Forms(visit, call) : None)}</div>
            """,
            Badge(NameOf(call.Kind), call.Kind == PendingCallKind.Approval ? "warn" : "info")
        );

    private static Html Forms(Visit visit, PendingCall call)
    {
        bool isApproval = call.Kind == PendingCallKind.Approval;
        Html result = isApproval ? None : TextField(T("Result"), "result", T("JSON or text"));
        return $"""
            <div class="decision">
            <form class="call" method="post" action="{visit.Link("complete", ("id", call.Id))}" data-target="{call.Id}">
            {result}<button class="primary">{(isApproval ? T("Approve") : T("Complete"))}</button></form>
            <form class="call" method="post" action="{visit.Link("fail", ("id", call.Id))}" data-target="{call.Id}">
            <label class="grow">{(isApproval ? T("Reason for a rejection") : T("Error message"))}
            <input name="message" maxlength="2000" autocomplete="off"></label>
            <button class="danger">{(isApproval ? T("Reject") : T("Fail"))}</button></form>
            </div>
            <div id="{call.Id}" aria-live="polite"></div>
            """;
    }
}
