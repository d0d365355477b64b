using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Delivers the logged events that an automation has missed. The user first sees how many there are.</summary>
internal static class RedeliveryActions
{
    /// <summary>The subjects that a warning names.</summary>
    private const int MaxNamed = 5;

    public static Html RenderCard(Visit visit, Deployment automation)
    {
        bool hasEvents = automation.Triggers.Any(trigger => trigger.EventType is { } type && !EventNames.IsAsk(type));
        if (!CanRedeliver(visit, automation) || !hasEvents)
            return None;
        Html form = $"""
            <form class="call" method="post" action="{visit.Link("try-redeliver", ("name", automation.Name))}"
              data-target="sheet">
              {Remark(T("Let it catch up on events from before you added it, or from while it was off."))}
              <label class="grow">{T("Events of")} <select name="since">
                <option value="24h">{T("the last 24 hours")}</option>
                <option value="7d">{T("the last 7 days")}</option>
                  <option value="30d">{T("the last 30 days")}</option></select></label>
              <div class="whole"><label class="check"><input type="checkbox" name="again" value="true">
                {T("Also start failed and cancelled runs anew")}</label></div>
              <button>{T("Deliver…")}</button>
            </form>
            """;
        return Card(T("Missed events"), form);
    }

    public static Html RenderButton(Visit visit, Deployment automation, LoggedEvent missed)
    {
        // Without a subject, the events can be selected only by their time.
        object? since = missed.Subject is null ? $"{missed.PublishedAt.UtcDateTime:O}" : null;
        string link = visit.Link(
            "try-redeliver",
            ("name", automation.Name),
            ("subject", missed.Subject),
            ("since", since)
        );
        return CanRedeliver(visit, automation) ? AskButton(link, T("Deliver now…"), "small") : None;
    }

    /// <summary>Offers to start one failed run anew, because it can no longer continue.</summary>
    public static Html RenderAnewButton(Visit visit, ListedRun run, string style) =>
        AskButton(visit.Link("try-redeliver", ("name", run.Deployment), ("run", run.Number)), T("Start anew…"), style);

    /// <summary>Returns whether a run's event, and a handler for it, still exist.</summary>
    public static async Task<bool> CanStartAnewAsync(Visit visit, ListedRun run) =>
        run is { Run.IsOpenFailure: true, Deployment: not "" }
        && await visit
            .Client.GetDeploymentHandle(run.Deployment)
            .PreviewRedeliveryAsync(OptionsOf(run), visit.Cancellation)
            is { Count: > 0 };

    public static async Task<Html> AskAsync(Visit visit)
    {
        string? since = visit.Text("since") ?? (visit.Field("since") is [_, ..] chosen ? chosen : null);
        RedeliveryOptions options = await OptionsOfAsync(visit, since);
        RedeliveryPreview preview = await visit
            .Client.GetDeploymentHandle(visit.Name)
            .PreviewRedeliveryAsync(options, visit.Cancellation);
        string title = await AutomationView.ReadTitleAsync(visit, visit.Name);
        Html start =
            preview.LogStartsAt > options.Since
                ? Remark(H($"Your events are kept back to {Period.Clock(preview.LogStartsAt!.Value)}."))
                : None;
        if (preview is { Count: 0, IsComplete: true })
            return $"""
                <h2>{T("Nothing to deliver")}</h2><p>{T($"“{title}” has missed none of these events.")}</p>{start}
                """;
        string count = preview.IsComplete
            ? T($"{preview.Count:# event|# events}")
            : T($"at least {preview.Count:# event|# events}");
        IReadOnlyList<string> overtaken = preview.SubjectsWithLaterEvents;
        string names =
            string.Join(", ", overtaken.Take(MaxNamed).Select(subject => Invisible.Escape(subject)))
            + (overtaken.Count > MaxNamed ? ", …" : "");
        Html order = When(
            overtaken.Count > 0,
            Notice(H($"It has already handled later events of {names}, so these would arrive out of order."), "warn")
        );
        Html repeats = When(options.Again, Notice(H($"A failed run repeats what it had already done."), "warn"));
        string missed =
            options.Again ? T($"“{title}” has missed or failed on {count}.")
            : options.Subject is { } about ? T($"“{title}” has missed {count} about {Invisible.Escape(about)}.")
            : T($"“{title}” has missed {count}.");
        Html text =
            $"<p>{missed} {T("It will run as if they were new, with real effects.")}</p>{repeats}{order}{start}";
        // The time is fixed here, so that what is delivered is what was counted.
        string link = visit.Link(
            "redeliver",
            ("name", visit.Name),
            ("subject", options.Subject),
            ("run", options.Run),
            ("again", options.Again ? "true" : null),
            ("since", options.Since?.UtcDateTime.ToString("O"))
        );
        return Question(T("Deliver the missed events?"), text, Button(link, T($"Deliver {count}"), style: "primary"));
    }

    public static async Task<Html> StartAsync(Visit visit)
    {
        RedeliveryOptions options = await OptionsOfAsync(visit, visit.Text("since"));
        await visit.Client.GetDeploymentHandle(visit.Name).StartRedeliveryAsync(options, visit.Cancellation);
        return Done(H($"The events are being delivered."));
    }

    private static bool CanRedeliver(Visit visit, Deployment automation) =>
        visit.Can(IridiumRoles.Operate) && automation.State != DeploymentState.Disabled;

    private static async Task<RedeliveryOptions> OptionsOfAsync(Visit visit, string? since)
    {
        if (visit.Number("run") is { } number)
            return OptionsOf(
                await visit.Client.Runs.FindAsync(number, visit.Cancellation)
                    ?? throw new BadHttpRequestException(T("That run is no longer kept. Reload the page."))
            );
        return new RedeliveryOptions
        {
            Subject = visit.Text("subject"),
            Since = since is null ? null : Period.Parse(since).Since,
            Again = (visit.Text("again") ?? visit.Field("again")) == "true",
        };
    }

    private static RedeliveryOptions OptionsOf(ListedRun run) => new() { Run = run.Number, Again = true };
}
