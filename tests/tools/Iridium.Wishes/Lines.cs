using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Iridium.Wishes;

public enum EffectKind
{
    Comment,
    Escalation,
    Note,
    Mail,
    Refusal,
    Request,
}

/// <summary>Something that a script has done to the outside.</summary>
/// <param name="Target">A ticket, a customer, or a request's method and URL. A mail has none.</param>
public sealed record Effect(DateTimeOffset At, EffectKind Kind, string Target, string Text);

public abstract record Line(DateTimeOffset At);

/// <summary>Something that people or other systems do.</summary>
public sealed record Step(DateTimeOffset At, Func<Desk, Task> PlayAsync) : Line(At);

/// <summary>An effect that must happen once.</summary>
public sealed record Expectation(
    DateTimeOffset At,
    EffectKind Kind,
    string Target,
    string Description,
    Func<string, bool> AcceptsText
) : Line(At)
{
    /// <summary>The default accepts a script that looks every five minutes, instead of setting a timer.</summary>
    public TimeSpan Within { get; init; } = TimeSpan.FromMinutes(5);

    public bool Accepts(Effect effect) =>
        (effect.Kind, effect.Target) == (Kind, Target)
        && effect.At >= At - TimeSpan.FromMinutes(1)
        && effect.At <= At + Within
        && AcceptsText(effect.Text);
}

/// <summary>The words of a scenario. A time is "03-22 09:00" in UTC, or "03-22 09:00 -4" with an offset.</summary>
/// <remarks>
/// The year is 2032, in which 1 March is a Monday. It lies ahead, because a script may name the day on which it was
/// written. Offsets are written out, so that a check does not depend on the rules that it checks.
/// </remarks>
internal static class Lines
{
    public static string Ticket(int number) => $"T-{5000 + number}";

    public static Step Open(string at, int ticket, string customer, string title) =>
        new(Parse(at), desk => desk.OpenAsync(Ticket(ticket), customer, title));

    /// <summary>Adds a ticket from before the deploy, whose opening no script has seen.</summary>
    public static Step Inherit(string at, int ticket) => new(Parse(at), desk => desk.InheritAsync(Ticket(ticket)));

    public static Step Answer(string at, int ticket, string text = "Thanks for writing. Please try again now.") =>
        new(Parse(at), desk => desk.AnswerAsync(Ticket(ticket), text));

    /// <summary>Replaces a word in whichever setting has it, as the customer would in the form.</summary>
    public static Step ChangeSetting(string at, string from, string to) =>
        new(Parse(at), desk => desk.ChangeSettingAsync(from, to));

    /// <summary>Makes every other service answer 503 for a while.</summary>
    public static Step Outage(string at, int minutes) =>
        new(Parse(at), desk => Task.FromResult(desk.OutageEnd = Parse(at).AddMinutes(minutes)));

    public static Expectation Escalation(string at, int ticket) =>
        new(Parse(at), EffectKind.Escalation, Ticket(ticket), "", _ => true);

    public static Expectation Comment(string at, int ticket, string text) =>
        Saying(at, EffectKind.Comment, Ticket(ticket), text);

    public static Expectation Note(string at, string customer, string text) =>
        Saying(at, EffectKind.Note, customer, text);

    public static Expectation Refused(string at, int ticket, string reason) =>
        Saying(at, EffectKind.Refusal, Ticket(ticket), reason);

    /// <summary>Expects a mail whose words the wish has given.</summary>
    public static Expectation MailSaying(string at, string text) => Saying(at, EffectKind.Mail, "", text);

    /// <summary>Expects a mail in any words that has some texts. If one is a ticket, it may name no other.</summary>
    public static Expectation MailWith(string at, params string[] parts) =>
        new(Parse(at), EffectKind.Mail, "", $"with {string.Join(" and ", parts)}", text =>
            parts.All(text.Contains) && (!parts.SelectMany(TicketsIn).Any() || TicketsIn(text).All(parts.Contains))
        );

    /// <summary>Expects a mail in any words that names these tickets once each, and no other.</summary>
    public static Expectation MailListing(string at, params int[] tickets) =>
        new(Parse(at), EffectKind.Mail, "", $"listing only {string.Join(", ", tickets.Select(Ticket))}", text =>
            TicketsIn(text).Order().SequenceEqual(tickets.Select(Ticket).Order())
        );

    public static Expectation Post(string at, string url, object body)
    {
        JsonNode json = JsonSerializer.SerializeToNode(body)!;
        return new(Parse(at), EffectKind.Request, $"POST {url}", json.ToJsonString(), IsEqual);

        bool IsEqual(string text)
        {
            try
            {
                return JsonNode.DeepEquals(json, JsonNode.Parse(text));
            }
            catch (JsonException)
            {
                return false;
            }
        }
    }

    /// <summary>A wish leaves open whether a period at the end of a quotation belongs to it.</summary>
    private static Expectation Saying(string at, EffectKind kind, string target, string expected) =>
        new(Parse(at), kind, target, $"\"{expected}\"", text => text.Trim().TrimEnd('.') == expected.TrimEnd('.'));

    private static IEnumerable<string> TicketsIn(string text) => Regex.Matches(text, @"T-\d+").Select(one => one.Value);

    private static DateTimeOffset Parse(string at) =>
        DateTimeOffset.ParseExact(
            $"2032-{at}",
            ["yyyy-MM-dd HH:mm", "yyyy-MM-dd HH:mm z"],
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal
        );
}
