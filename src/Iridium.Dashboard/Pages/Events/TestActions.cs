using System.Globalization;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Recipes;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary><b>Send a test</b> and <b>Run now</b>, which start one automation with real effects.</summary>
internal static class TestActions
{
    /// <summary>How many of the latest events are searched, and how many of those are offered.</summary>
    private const int MaxSearched = 500,
        MaxOffered = 10;

    /// <summary>Precedes the number of a logged event in the form. No type has this character.</summary>
    private const char Logged = '*';

    public static Html RenderButtons(Visit visit, Deployment automation)
    {
        if (!visit.Can(IridiumRoles.Deploy) || automation.State == DeploymentState.Disabled)
            return None;
        string[] scheduled =
        [
            .. automation.Triggers.Where(one => one.EventType is null).Select(one => one.Handler).Distinct(),
        ];
        Html runs = Each(scheduled, function =>
            Button(
                visit.Link("run-now", ("name", automation.Name), ("function", function)),
                scheduled.Length == 1 ? T("Run now") : T($"Run {function} now"),
                T("Run it now, with real effects? Its schedule stays as it is."),
                "small"
            )
        );
        Html test = AskButton(visit.Link("try-send-test", ("name", automation.Name)), T("Send a test"), "small");
        return $"{When(PatternsOf(automation).Any(), test)}{runs}";
    }

    public static async Task<Html> AskAsync(Visit visit)
    {
        DraftActions.RequireRead(visit);
        Deployment automation = await AutomationsPage.FindAsync(visit);
        string[] patterns = [.. UrlRecipe.ChosenTypesOf(automation) ?? PatternsOf(automation)];
        IEnumerable<string> types = patterns
            .Where(EventNames.IsType)
            .Union(visit.Client.ListEventTypes().Select(one => one.Type).Concat(EventNames.HealthTypes).Where(Handles));
        List<LoggedEvent> recent = await visit
            .ListLatestEvents(new())
            .Take(MaxSearched)
            .Where(one => one is { Deployment: null, Type: not EventNames.ScheduleType } && Handles(one.Type))
            .Take(MaxOffered)
            .ToListAsync(visit.Cancellation);
        Html[] choices =
        [
            .. types.Select(type => Choice(type, H($"A sample of {RunView.TypeOf(type)}"))),
            .. recent.Select(one =>
                Choice(
                    $"{Logged}{one.Number}",
                    $"{RunView.HeadlineOf(one.Type, one.Subject ?? "")} {Time(one.PublishedAt)}"
                )
            ),
        ];
        if (choices is [])
            return Question(T("Send a test"), $"<p>{T("No event that it handles has happened yet.")}</p>", None);
        Html form = $"""
            <p>{T("Only this automation gets the event. It runs with real effects.")}</p>
            <form id="test" class="settings" method="post" action="{visit.Link("send-test", ("name", automation.Name))}"
              data-target="result"><fieldset><legend>{T("Event")}</legend>{Each(choices, one => one)}</fieldset></form>
            """;
        return Question(T("Send a test"), form, $"""<button class="primary" form="test">{T("Send")}</button>""");

        bool Handles(string type) => patterns.Any(pattern => EventNames.Matches(pattern, type));

        static Html Choice(string value, Html label) =>
            $"""
                <label class="check"><input type="radio" name="event" value="{value}" required>
                  <span>{label}</span></label>
                """;
    }

    public static async Task<Html> SendAsync(Visit visit)
    {
        string chosen = visit.Field("event");
        if (
            chosen is not [Logged, .. var digits]
            || !long.TryParse(digits, CultureInfo.InvariantCulture, out long number)
        )
            return Show(visit, await SenderOf(visit).SendSampleAsync(chosen));
        // A copy shows the data of a logged event to the script, and so to whoever can change that.
        DraftActions.RequireRead(visit);
        return Show(visit, await SenderOf(visit).SendCopyAsync(number));
    }

    public static async Task<Html> RunNowAsync(Visit visit) =>
        Show(visit, await SenderOf(visit).RunNowAsync(visit.Text("function") ?? ""));

    private static IEnumerable<string> PatternsOf(Deployment automation) =>
        automation.Triggers.Select(one => one.EventType).OfType<string>().Where(type => !EventNames.IsAsk(type));

    private static TestSender SenderOf(Visit visit) =>
        new(visit.Client.Tenant, visit.Name, visit.Client.Context, visit.Cancellation);

    private static Html Show(Visit visit, string id)
    {
        Html activity = Anchor(visit.Link("activity", ("event", id)), T("Show what it does"));
        return Done($"{T("The run will start in a moment.")} {activity}");
    }
}
