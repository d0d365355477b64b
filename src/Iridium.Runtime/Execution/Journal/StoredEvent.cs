using System.IO.Hashing;
using System.Text;
using Google.Protobuf;
using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Failures;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>The call that takes one event to one handler.</summary>
/// <param name="Target">The name of the instance.</param>
/// <param name="Key">32 hexadecimal digits, which no other call has.</param>
internal sealed record EventRoute(string Target, string Function, bool IsSerial, string Key)
{
    public const string KeyPrefix = EventNames.OwnKeyPrefix;

    public string Deployment => Target.Split('/')[0];

    public string IdempotencyKey => KeyPrefix + Key;

    /// <summary>Whether the handler is a plain one, which gets an instance of its own.</summary>
    public bool IsPlain => EventNames.IsOwnName(Target);

    public static long HashOf(IEnumerable<Handler> handlers) =>
        (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(Handler.Format(handlers)));
}

internal sealed partial class StoredEvent
{
    /// <summary>An event of this depth is taken for a part of a loop.</summary>
    public const int MaxDepth = 20;

    /// <summary>The range of <see cref="DateTimeOffset"/>, in Unix microseconds.</summary>
    public const long MinTime = -62_135_596_800_000_000,
        MaxTime = 253_402_300_799_999_999;

    public DateTimeOffset At
    {
        get => DateTimeOffset.UnixEpoch.AddTicks(Time * TimeSpan.TicksPerMicrosecond);
        set => Time = (value - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
    }

    public bool IsOccurrence => Source.StartsWith(EventNames.ScheduleSourcePrefix, StringComparison.Ordinal);

    /// <summary>Whether it is an occurrence that was due. One that a user has started has an address.</summary>
    public bool WasDue => IsOccurrence && Deployment is "";

    /// <summary>Returns the event of a program's <c>publish()</c>.</summary>
    /// <param name="cause">Identifies the request, so that its repetition has the same id.</param>
    /// <exception cref="ArgumentException">The type or the subject is invalid, or it continues a loop.</exception>
    public static StoredEvent Of(
        HostCallRequest.Publish request,
        string program,
        Guid cause,
        int depth,
        DateTimeOffset now
    )
    {
        EventNames.ValidateType(request.Type);
        if (request.Subject is not null)
            EventNames.ValidateSubject(request.Subject);
        // Only the top-level code of the instance that refuses an event gets this far. It would start the next one.
        if (depth > MaxDepth)
            throw new ArgumentException($"Event loop: '{request.Type}' has a depth above {MaxDepth}.");
        return new StoredEvent
        {
            Type = request.Type,
            Id = $"{cause:N}",
            Source = EventNames.ProgramSourcePrefix + program,
            Subject = request.Subject ?? "",
            At = now,
            Depth = depth,
            Value = request.Data.ToByteString(),
        };
    }

    /// <summary>Returns the event of a schedule's occurrence. Whoever makes it gives it the same id.</summary>
    /// <param name="due">Its time in the schedule, which <see cref="Timetable.After"/> has returned.</param>
    public static StoredEvent OfOccurrence(string deployment, string function, DateTimeOffset due) =>
        new()
        {
            Type = EventNames.ScheduleType,
            Id = FormattableString.Invariant($"{function}-{due.UtcDateTime:yyyyMMdd'T'HHmmss.FFFFFF'Z'}"),
            Source = SourceOfSchedule(deployment, function),
            At = due,
        };

    public static string SourceOfSchedule(string deployment, string function) =>
        $"{EventNames.ScheduleSourcePrefix}{deployment}/{function}";

    /// <summary>Returns a copy without the data.</summary>
    public StoredEvent ToHeader() =>
        new(this)
        {
            Json = ByteString.Empty,
            Value = ByteString.Empty,
            Signature = "",
        };

    public bool IsPublishedBy(string deployment) =>
        $"{Source}/".StartsWith($"{EventNames.ProgramSourcePrefix}{deployment}/", StringComparison.Ordinal);

    /// <summary>Returns the host call of a deployment that has caused the event; null if none has.</summary>
    public Guid? FindCauseIn(string deployment) =>
        Cause.Split('/') is [var name, var key] && name == deployment && Guid.TryParse(key, out Guid call)
            ? call
            : null;

    /// <summary>Returns the name of the instance that a deployment has for the event's subject.</summary>
    public string InstanceIn(string deployment) => Subject.Length == 0 ? deployment : $"{deployment}/{Subject}";

    /// <summary>Returns the calls that take the event to the handlers of one version.</summary>
    /// <param name="salt">Makes the keys differ from those of an earlier event that has had the same id.</param>
    public IEnumerable<EventRoute> Route(string deployment, IEnumerable<Handler> handlers, long salt) =>
        handlers
            .Where(handler => IsFor(deployment, handler))
            .DistinctBy(handler => handler.Function)
            .Select(handler =>
            {
                string identity = $"{Source}\n{Id}\n{salt}\n{deployment}\n{handler.Function}";
                byte[] hash = Hashes.Instance.Sha256(Encoding.UTF8.GetBytes(identity));
                string key = Convert.ToHexStringLower(hash, 0, 16);
                string prefix = handler.IsHook ? EventNames.AskKeyPrefix : EventNames.OwnKeyPrefix;
                string target =
                    handler.Kind == HandlerKind.Own ? $"{deployment}/{prefix}{key[..20]}" : InstanceIn(deployment);
                bool isSerial = handler.Kind is HandlerKind.Own or HandlerKind.Serial;
                return new EventRoute(target, handler.Function, isSerial, key);
            });

    /// <param name="whole">The serialized event, with its data.</param>
    public Invoke ToCall(EventRoute route, EventMark mark, byte[] whole) =>
        new(route.Function, whole, CallMode.Send)
        {
            IdempotencyKey = route.IdempotencyKey,
            Cause = Guid.ParseExact(route.Key, "N"),
            TraceParent = TraceParent is "" ? null : TraceParent,
            Depth = Math.Clamp(Depth, 0, MaxDepth) + 1,
            Event = mark with { Refusal = Depth < MaxDepth || mark.IsRedelivered ? null : DescribeLoop(route) },
        };

    public bool IsFor(string deployment, Handler handler)
    {
        if (Deployment.Length > 0 && Deployment != deployment)
            return false;
        return handler.Times is null
            ? !IsOccurrence && EventNames.Matches(handler.Pattern, Type) && !HealthEvents.Skips(this, deployment)
            : Source == SourceOfSchedule(deployment, handler.Function);
    }

    private string DescribeLoop(EventRoute route) =>
        $"Event loop: '{Type}' from {Source} was not delivered to {route.Function}() of '{route.Target}', because it "
        + $"has the depth {MaxDepth}. Handlers have caused each other's events that often in a row. Have one of them "
        + "stop publishing. Then dismiss this failure to skip the event, or deliver it after all with "
        + "`iridium redeliver --again`.";
}
