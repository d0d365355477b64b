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
                <span class="switch" role="img" aria-label="{(isOn ? "On" : "Off")}"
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
        string runs = Count(waiting, "run");
        string subject = waiting == 0 ? "No run is" : Count(waiting, "run is", "runs are");
        Html count = $"<p><strong>{subject} waiting.</strong></p>";
        Html turnOff = Offer(
            Disabled,
            waiting == 0 ? "Turn off" : $"Turn off and cancel {runs}",
            !hasWork && state == Active ? "primary" : "danger"
        );
        Html aboutOff = When(
            !turnOff.IsEmpty,
            $"""
            <p><b>Turning it off</b> {When(waiting > 0, $"cancels {runs} for good, and")} makes it ignore new events.
              It forgets its variables and timers, and its failed runs are dismissed.
              Its code, settings and activity stay.</p>
            """
        );
        if (state != Active)
        {
            Html resume = Offer(Active, waiting == 0 ? "Resume" : $"Resume and release {runs}", "primary");
            Html aboutResume = When(
                !resume.IsEmpty && waiting > 0,
                $"<p><b>Resuming</b> releases {runs}. Whatever has become due during the pause happens at once.</p>"
            );
            return Question($"Resume “{title}”?", $"{count}{aboutResume}{aboutOff}", $"{turnOff}{resume}");
        }
        Html pause = hasWork || turnOff.IsEmpty ? Offer(Paused, "Pause", "primary") : None;
        Html aboutPause = When(
            !pause.IsEmpty,
            $"<p><b>A pause</b> loses nothing. Runs, timers and new events are held until you resume it.</p>"
        );
        return Question(
            $"{(pause.IsEmpty ? "Turn off" : "Stop")} “{title}”?",
            $"{count}{aboutPause}{aboutOff}",
            $"{turnOff}{pause}"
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
            Paused => Done($"“{title}” is paused. Its runs and events wait."),
            Disabled => Done($"“{title}” is off."),
            _ => Done($"“{title}” is on.{When(wasOff, $" It gets the events that happen from now on.")}"),
        };

        void Authorize(DeploymentState current)
        {
            wasOff = current == Disabled;
            IridiumRoles role = IridiumAuthorization.RoleFor(current, next);
            visit.Require(role, $"This needs the role {role.ToString().ToLowerInvariant()}.");
        }
    }

    private static string LinkTo(Visit visit, string name, DeploymentState state) =>
        visit.Link("switch", ("name", name), ("to", state));

    private static bool CanSwitch(Visit visit, DeploymentState from, DeploymentState to) =>
        visit.Can(IridiumAuthorization.RoleFor(from, to));
}
