using Iridium.AspNetCore;
using static Iridium.Actors.DeploymentState;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>An automation's switch. Before it cancels or releases runs, it says how many.</summary>
internal static class SwitchActions
{
    public static Html Render(Visit visit, Deployment automation, string title)
    {
        DeploymentState state = automation.State;
        bool isOn = state == Active;
        if (!Enum.GetValues<DeploymentState>().Any(other => other != state && CanSwitch(visit, state, other)))
            return $"""
                <span class="switch" role="img" aria-label="{(isOn ? T("On") : T("Off"))}"
                  data-state="{state}"></span>
                """;
        // Turning it on cancels and releases nothing, so there is nothing to ask.
        string link =
            state == Disabled
                ? LinkTo(visit, automation.Name, Active)
                : visit.Link("try-switch", ("name", automation.Name));
        string reply = state == Disabled ? "result" : "sheet";
        return $"""
            <form method="post" action="{link}" data-target="{reply}"><button class="switch"
              role="switch" aria-checked="{isOn}" aria-label="{title}" data-state="{state}"></button></form>
            """;
    }

    public static async Task<Html> AskAsync(Visit visit)
    {
        Deployment automation = await AutomationsPage.FindAsync(visit);
        (string name, DeploymentState state) = (automation.Name, automation.State);
        string title = await AutomationView.ReadTitleAsync(visit, name);
        long waiting = await visit.Client.GetDeploymentHandle(name).CountUnfinishedRunsAsync(visit.Cancellation);
        bool hasWork = waiting > 0;
        string count = hasWork ? T($"{waiting:# run is|# runs are} waiting.") : T("No run is waiting.");
        Html turnOff = Offer(
            Disabled,
            hasWork ? T($"Turn off and cancel {waiting:# run|# runs}") : T("Turn off"),
            !hasWork && state == Active ? "primary" : "danger"
        );
        Html effect = hasWork
            ? H($"<b>Turning it off</b> cancels {waiting:# run|# runs} for good, and makes it ignore new events.")
            : H($"<b>Turning it off</b> makes it ignore new events.");
        Html aboutOff = When(
            !turnOff.IsEmpty,
            $"""
            <p>{effect} {T("It forgets its variables and timers, and its failed runs are dismissed.")}
              {T("Its code, settings and activity stay.")}</p>
            """
        );
        if (state != Active)
        {
            string label = hasWork ? T($"Resume and release {waiting:# run|# runs}") : T("Resume");
            Html resume = Offer(Active, label, "primary");
            Html releases = H(
                $"<b>Resuming</b> releases {waiting:# run|# runs}. Whatever has become due during the pause happens "
                    + $"at once."
            );
            return Ask(T($"Resume “{title}”?"), When(hasWork, $"<p>{releases}</p>"), resume);
        }
        Html pause = hasWork || turnOff.IsEmpty ? Offer(Paused, T("Pause"), "primary") : None;
        return Ask(
            pause.IsEmpty ? T($"Turn off “{title}”?") : T($"Stop “{title}”?"),
            $"<p>{H($"<b>A pause</b> loses nothing. Runs, timers and new events are held until you resume it.")}</p>",
            pause
        );

        Html Ask(string question, Html about, Html button) =>
            Question(
                question,
                $"<p><strong>{count}</strong></p>{When(!button.IsEmpty, about)}{aboutOff}",
                $"{turnOff}{button}"
            );

        Html Offer(DeploymentState next, string text, string style) =>
            next != state && CanSwitch(visit, state, next)
                ? Button(LinkTo(visit, name, next), text, style: style)
                : None;
    }

    public static async Task<Html> SwitchAsync(Visit visit)
    {
        if (!Enum.TryParse(visit.Text("to"), out DeploymentState next) || !Enum.IsDefined(next))
            throw new BadHttpRequestException("'to' must be Active, Paused or Disabled.");
        string title = await AutomationView.ReadTitleAsync(visit, visit.Name);
        bool wasOff = false;
        await visit.Client.GetDeploymentHandle(visit.Name).SetStateAsync(next, Authorize, visit.Cancellation);
        return next switch
        {
            Paused => Done(H($"“{title}” is paused. Its runs and events wait.")),
            Disabled => Done(H($"“{title}” is off.")),
            _ when wasOff => Done(H($"“{title}” is on. It gets the events that happen from now on.")),
            _ => Done(H($"“{title}” is on.")),
        };

        void Authorize(DeploymentState current)
        {
            wasOff = current == Disabled;
            IridiumRoles role = IridiumAuthorization.RoleFor(current, next);
            visit.Require(role, T($"This needs the role {role.ToString().ToLowerInvariant()}."));
        }
    }

    private static string LinkTo(Visit visit, string name, DeploymentState state) =>
        visit.Link("switch", ("name", name), ("to", state));

    private static bool CanSwitch(Visit visit, DeploymentState from, DeploymentState to) =>
        visit.Can(IridiumAuthorization.RoleFor(from, to));
}
