using System.Diagnostics;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>Something that has happened in a tenant, with the attributes of a CloudEvent.</summary>
public sealed record IridiumEvent
{
    /// <summary>What the events inherit that the running host function causes.</summary>
    internal static readonly AsyncLocal<(int Depth, string? Cause)> Ambient = new();

    /// <summary>A handler's argument adds a few levels, and programs exchange data up to 64 deep.</summary>
    private static readonly JsonSerializerOptions Format = new(PythonJson.Default) { MaxDepth = 47 };

    /// <summary>Creates an event with a new id.</summary>
    /// <param name="type">The <see cref="Type"/>.</param>
    /// <param name="data">The <see cref="Data"/>.</param>
    public IridiumEvent(string type, object? data = null) => (Type, Data) = (type, data);

    /// <summary>
    /// What has happened, such as <c>ticket.created</c>: up to 256 ASCII characters without spaces or <c>*</c>. Types
    /// that start with <c>hook.</c>, <c>webhook.</c> or <c>iridium.</c> are reserved.
    /// </summary>
    public string Type { get; init; }

    /// <summary>
    /// What handlers get as <c>event.data</c>. A <see cref="byte"/> array becomes <c>bytes</c>. Anything else travels
    /// as JSON, with the names of properties in snake case.
    /// </summary>
    public object? Data { get; init; }

    /// <summary>What the event is about: the key of an instance. <see langword="null"/> means the singleton.</summary>
    public string? Subject { get; init; }

    /// <summary>
    /// The only deployment that gets it, also in a redelivery or a backtest, if it subscribes to the type.
    /// <see langword="null"/> means all subscribers.
    /// </summary>
    public string? Deployment { get; init; }

    /// <summary>An event whose id and <see cref="Source"/> were published within seven days is ignored.</summary>
    public string Id { get; init; } = Guid.NewGuid().ToString("N");

    /// <summary>Where the event comes from. Each source has its own ids. The default is <c>/</c>.</summary>
    public string Source { get; init; } = "/";

    /// <summary>When it happened; <see langword="null"/> for the time at which it is published.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>
    /// How many events in a row have caused this one. At 20 it becomes a failure, which ends a loop. An event that is
    /// created in a host function gets its depth by itself, so only code that stores and relays events sets it.
    /// </summary>
    public int Depth { get; init; } = Ambient.Value.Depth;

    /// <summary>
    /// Identifies the host call in which the event was created, so that a backtest feeds it in only when a copy makes
    /// that call; otherwise <see langword="null"/>. Code that stores and relays events passes it on unchanged.
    /// </summary>
    public string? Cause { get; init; } = Ambient.Value.Cause;

    /// <summary>
    /// The W3C <c>traceparent</c> to which the spans of its runs link. <see langword="null"/> means the sampled
    /// activity in which it is published. A malformed one is ignored, as W3C Trace Context requires.
    /// </summary>
    public string? TraceParent { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the current span if it is sampled; otherwise null.</summary>
    internal static string? CurrentTraceParent =>
        Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current.Id : null;

    /// <summary>Returns the <c>traceparent</c> that an event keeps; null if it keeps none.</summary>
    internal static string? KeptTraceParent(string? given) =>
        given is { Length: 55 } && ActivityContext.TryParse(given, null, out _) ? given : CurrentTraceParent;

    /// <summary>Validates an event, and returns its data as JSON; null if that is bytes.</summary>
    /// <exception cref="ArgumentException">An attribute is invalid, or the data cannot be serialized.</exception>
    internal static byte[]? ValidateAndSerialize(IridiumEvent published)
    {
        ArgumentNullException.ThrowIfNull(published);
        EventNames.ValidateType(published.Type);
        Names.ValidateNonEmpty(published.Id, null!, "event's id");
        EventNames.ValidateSource(published.Source);
        if (published.Subject is not null)
            EventNames.ValidateSubject(published.Subject);
        if (published.Deployment is not null)
        {
            Names.ValidateNonEmpty(published.Deployment, null!, "event's deployment");
            Names.ValidateDeployment(published.Deployment, null!);
        }
        if (published.Cause?.Length > 3 * Names.MaxBytes)
            throw new ArgumentException(
                "The event's cause is too long. Pass on the one that Iridium has set, or none."
            );
        if (published.Depth < 0)
            throw new ArgumentException("The event's depth must not be negative.");
        try
        {
            return published.Data is byte[] ? null : JsonSerializer.SerializeToUtf8Bytes(published.Data, Format);
        }
        catch (Exception unsendable)
            when (unsendable is JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException($"The event's data cannot be sent: {unsendable.Message}", unsendable);
        }
    }
}
