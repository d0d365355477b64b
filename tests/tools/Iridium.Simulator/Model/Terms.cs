namespace Iridium.Simulator.Model;

internal enum Form
{
    Plain,
    PerSubject,
    Serial,
}

/// <summary>What an event asks its handlers to do, after they have reported it.</summary>
internal enum Act
{
    Nothing,

    /// <summary>Waits for a payment, and sends a reminder after a timeout.</summary>
    Chase,

    /// <summary>Sets a timer that sends a reminder unless there has been a payment, and returns.</summary>
    Remind,

    Pay,

    /// <summary>Calls <c>end(me())</c>.</summary>
    End,

    /// <summary>Makes a request that gets 503 until the service is repaired, and raises for that status.</summary>
    Fetch,

    /// <summary>Like <see cref="Fetch"/>, but it fails by awaiting a task that it has cancelled.</summary>
    Stray,
}

/// <param name="Name">Its first letter is its purpose, which a rename keeps. Iridium does not know that.</param>
internal sealed record Handler(string Name, Form Form)
{
    public char Purpose => Name[0];

    public bool IsPlain => Form == Form.Plain;

    public override string ToString() => $"{Name} {Form}";
}

/// <param name="IsRejected">Whether existing instances reject the upgrade to it. New ones start on it.</param>
internal sealed record Release(int Version, Seq<Handler> Handlers, bool IsRejected = false)
{
    public Handler[] For(Event logged) => [.. Handlers.Where(one => logged.Purposes.Contains(one.Purpose))];
}

/// <summary>The times between which something has happened, or will.</summary>
internal readonly record struct Window(TimeSpan Earliest, TimeSpan Latest);

/// <param name="Purposes">Those of the handlers that subscribe to its type.</param>
internal sealed record Event(string Id, string Purposes, Act Act)
{
    /// <summary>When it was first published.</summary>
    public Window Published { get; init; }

    /// <summary>Whether the deployment has been on a receipt, or a redelivery has added it.</summary>
    public bool IsAddressed { get; init; }

    /// <summary>The purposes whose runs were skipped or cancelled before they started.</summary>
    public string Missed { get; init; } = "";

    /// <summary>How often one of its handlers has since been added, removed, renamed or given another form.</summary>
    public int Changes { get; init; }

    /// <summary>
    /// Whether names and forms no longer tell which of its two handlers has had it. The only rules left are that no
    /// name runs twice, that it keeps its order, and that it does not wait for ever.
    /// </summary>
    public bool IsAmbiguous { get; init; }

    public bool IsRepaired { get; init; }

    public bool Fetches => Act is Act.Fetch or Act.Stray;
}

/// <summary>An event that waits.</summary>
/// <param name="Purposes">Those of the handlers that have yet to get it.</param>
/// <param name="IsInLine">Whether it waits for its subject's instance, even if its handler has been removed.</param>
internal sealed record Delivery(string Event, string Purposes, Window Acknowledged, bool IsInLine)
{
    /// <summary>Whether a deploy has changed its handlers while it was in line.</summary>
    public bool IsStale { get; init; }

    /// <summary>Whether it then waited for no plain handler, and gets new ones only in its subject's turn.</summary>
    public bool AwaitsSubject { get; init; }

    /// <summary>The plain handlers that a deploy has replaced, to whose own instances it may have been sent.</summary>
    public Seq<Handler> Replaced { get; init; } = [];
}

/// <summary>A handler that has started.</summary>
/// <param name="IsOfInstance">False if it has an instance of its own.</param>
internal sealed record Run(string Event, Handler Handler, bool IsOfInstance, RunStatus Status)
{
    /// <summary>When its timer is due; null if it has none.</summary>
    public Window? Timer { get; init; }

    public bool IsSerial { get; init; }
}

/// <summary>The variables and the version of a subject's instance.</summary>
/// <param name="Count">How many handlers have started in it. Each reports this, which shows their order.</param>
internal sealed record Instance(Release Release, int Count = 0, bool IsPaid = false)
{
    /// <summary>A restore keeps it from the versions up to this one.</summary>
    public int HeldFrom { get; init; }

    /// <summary>It has been used at this time or later.</summary>
    public TimeSpan UsedAt { get; init; }

    /// <summary>The run that has failed in it, if nothing has run since. Only that one can be resumed.</summary>
    public Run? Resumable { get; init; }
}

/// <param name="Timeout">How long the timers of <see cref="Act"/> take.</param>
/// <param name="Expiry">Null if instances do not expire.</param>
/// <param name="Skew">How far the clocks of the nodes can differ.</param>
internal sealed record Timing(TimeSpan Timeout, TimeSpan? Expiry, TimeSpan Skew);
