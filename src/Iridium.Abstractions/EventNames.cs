namespace Iridium.Actors;

/// <summary>The rules for the types and subjects of events.</summary>
internal static class EventNames
{
    /// <summary>Only the node publishes types with this prefix, so that a handler can trust their signatures.</summary>
    public const string WebhookPrefix = "webhook.";

    /// <summary>Only the node uses sources with this prefix. An id taken early would suppress its delivery.</summary>
    public const string WebhookSourcePrefix = "/webhooks/";

    /// <summary>Only programs use sources with this prefix, so a handler can trust the name that follows.</summary>
    public const string ProgramSourcePrefix = "/programs/";

    /// <summary>The type of a schedule's occurrences. No subscription matches one: it has a single handler.</summary>
    public const string ScheduleType = "iridium.schedule";

    /// <summary>Only occurrences have sources with this prefix. The deployment and the handler follow.</summary>
    public const string ScheduleSourcePrefix = "/schedules/";

    /// <summary>Only the node publishes types with this prefix, and only a pattern that has it matches them.</summary>
    public const string SystemPrefix = "iridium.";

    public const string Enabled = "iridium.deployment.enabled",
        Failing = "iridium.deployment.failing",
        Stalled = "iridium.deployment.stalled",
        Recovered = "iridium.deployment.recovered",
        NearlyFull = "iridium.tenant.nearly_full";

    /// <summary>The key of an instance that handles one event starts with this, and no subject does.</summary>
    public const string OwnKeyPrefix = "iridium.event-";

    /// <summary>An ask has this type, followed by its hook's name. Nothing can publish or subscribe to one.</summary>
    public const string HookPrefix = "hook.";

    /// <summary>The key of the copy that answers an ask starts with this.</summary>
    public const string AskKeyPrefix = OwnKeyPrefix + "ask-";

    /// <summary>The sources of a logged ask: whole, beside others that were not logged, and without its data.</summary>
    public const string AskSource = "/hooks",
        SampledAskSource = "/hooks/sample",
        EmptyAskSource = "/hooks/no-data";

    public static IReadOnlyList<string> HealthTypes { get; } = [Failing, Stalled, Recovered, NearlyFull, Enabled];

    public static bool IsSystem(string type) => type.StartsWith(SystemPrefix, StringComparison.Ordinal);

    public static bool IsAsk(string type) => type.StartsWith(HookPrefix, StringComparison.Ordinal);

    public static bool IsType(string text) =>
        text.Length is > 0 and <= Names.MaxBytes && text.All(letter => letter is > ' ' and <= '~' and not '*');

    /// <summary>Returns whether a text is a type, or the start of types followed by an asterisk.</summary>
    public static bool IsPattern(string text) => text == "*" || IsType(text.EndsWith('*') ? text[..^1] : text);

    public static bool Matches(string pattern, string type) =>
        pattern.EndsWith('*')
            ? type.StartsWith(pattern[..^1], StringComparison.Ordinal)
                && IsSystem(pattern) == IsSystem(type)
                && !IsAsk(type)
            : pattern == type;

    /// <summary>Returns whether an instance handles only one event. A subject can have the prefix further on.</summary>
    public static bool IsOwnName(string program) => program.Split('/') is [_, var key, ..] && IsOwnKey(key);

    public static bool IsOwnKey(string key) => key.StartsWith(OwnKeyPrefix, StringComparison.Ordinal);

    /// <summary>Validates a type that an application or a program publishes.</summary>
    public static void ValidateType(string type)
    {
        if (type is null || !IsType(type))
            throw new ArgumentException(
                $"An event's type must be 1 to {Names.MaxBytes} ASCII characters without spaces or '*', such as "
                    + "'ticket.created'."
            );
        foreach (string prefix in (ReadOnlySpan<string>)[WebhookPrefix, SystemPrefix, HookPrefix])
        {
            if (type.StartsWith(prefix, StringComparison.Ordinal))
                throw new ArgumentException($"Types that start with '{prefix}' are reserved. Choose another.");
        }
    }

    /// <summary>Returns whether a hook can have a name. Like a type, it has none of the reserved prefixes.</summary>
    public static bool IsHook(string name) =>
        name is [_, ..]
        && IsType(HookPrefix + name)
        && !name.Contains('/')
        && name is not ("." or "..")
        && !(IsAsk(name) || IsSystem(name) || name.StartsWith(WebhookPrefix, StringComparison.Ordinal));

    /// <summary>Validates a hook's name, and returns the type of its asks.</summary>
    public static string TypeOfHook(string name) =>
        IsHook(name)
            ? HookPrefix + name
            : throw new ArgumentException(
                $"A hook's name must be 1 to {Names.MaxBytes - HookPrefix.Length} ASCII characters without spaces, '/' "
                    + $"or '*', such as 'booking.check'. It cannot start with '{HookPrefix}', '{WebhookPrefix}' or "
                    + $"'{SystemPrefix}'."
            );

    public static void ValidateSource(string source)
    {
        Names.ValidateNonEmpty(source, null!, "event's source");
        foreach (
            string prefix in (ReadOnlySpan<string>)[WebhookSourcePrefix, ProgramSourcePrefix, ScheduleSourcePrefix]
        )
        {
            if (source.StartsWith(prefix, StringComparison.Ordinal))
                throw new ArgumentException($"Sources that start with '{prefix}' are reserved. Choose another.");
        }
    }

    public static void ValidateSubject(string subject)
    {
        Names.ValidateKey(subject, null!, "event's subject");
        if (subject.Length == 0)
            throw new ArgumentException("The event's subject must not be empty. Leave it out instead.");
        if (IsOwnKey(subject))
            throw new ArgumentException($"Subjects that start with '{OwnKeyPrefix}' are reserved. Choose another.");
    }
}
