using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Batches;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

internal sealed partial class Template
{
    public ProgramKind ProgramKind => (ProgramKind)Kind;

    /// <summary>The hash under which the template is stored. The template must not change after this is read.</summary>
    public string Hash
    {
        get => field ??= HashOf(this.ToByteArray());
        set;
    }

    /// <summary>What all versions of a started module have in common.</summary>
    public string Lineage => $"{Deployment}/{Module}";

    /// <summary>Python's <c>sys.argv</c>, whose first argument is the program's own name.</summary>
    public string[] Argv => [File, .. Arguments];

    /// <summary>Its <see cref="Handlers"/>; null if neither events nor an expiry concern its instances.</summary>
    public string? StoredHandlers => Handlers.Length > 0 || ExpireAfter > 0 ? Handlers : null;

    public Handler[] ParsedHandlers => field ??= [.. Handler.Parse(Handlers)];

    public ImmutableArray<Setting> ParsedSettings => [.. Settings.Select(stored => stored.ToSetting())];

    public IEnumerable<(string Name, string Signature)> DeclaredEvents => Events.Zip(EventSignatures);

    public long HandlersHash => EventRoute.HashOf(ParsedHandlers);

    public bool HasHooks => Array.Exists(ParsedHandlers, handler => handler.IsHook);

    public bool HasSubjectHandlers => Array.Exists(ParsedHandlers, handler => handler.Kind != HandlerKind.Own);

    public static string HashOf(ReadOnlySpan<byte> blob) => Convert.ToHexStringLower(Hashes.Instance.Sha256(blob));

    /// <summary>Returns a template for one module of an image.</summary>
    /// <param name="hash">The hash under which the image is stored.</param>
    /// <param name="module">Empty for the first module.</param>
    public static Template For(VerifiedImage image, string hash, string file, ProgramKind kind, string module = "") =>
        For(ImageSummary.Of(image, module), hash, file, kind, module);

    /// <inheritdoc cref="For(VerifiedImage, string, string, ProgramKind, string)"/>
    public static Template For(ImageSummary image, string hash, string file, ProgramKind kind, string module = "") =>
        new()
        {
            File = file,
            Image = hash,
            Module = module,
            Kind = (int)kind,
            OldestLevel = image.OldestLevel,
            Handlers = kind == ProgramKind.Service && module.Length == 0 ? image.Handlers : "",
            SourceHash = image.SourceHash,
            HostFunctions = { image.HostFunctions.Select(function => function.Name) },
            HostSignatures = { image.HostFunctions.Select(function => function.Signature) },
            Events = { image.Events.Select(declared => declared.Name) },
            EventSignatures = { image.Events.Select(declared => declared.Signature) },
            Migrations = { image.Migrations },
            Settings = { image.Settings.Select(StoredSetting.Of) },
        };

    /// <summary>
    /// Returns the template that a program with this one has after an upgrade. It is often the target itself.
    /// </summary>
    /// <param name="linkedImage">The hash of the program's new image, if that is not the target's.</param>
    /// <param name="old">The host functions of that image's old code.</param>
    /// <param name="sourceHash">For a started module, its source hash in the target.</param>
    public Template UpgradedTo(
        Template target,
        string? linkedImage,
        IEnumerable<OldHostFunction> old,
        string sourceHash
    )
    {
        // A linked image also has the old code of suspended frames.
        Template upgraded = linkedImage is null
            ? target
            : new Template(target)
            {
                Image = linkedImage,
                OldestLevel = Math.Max(OldestLevel, target.OldestLevel),
                OldHostFunctions = { old },
            };
        if (Module.Length == 0)
            return upgraded;
        upgraded = new Template(upgraded)
        {
            File = File,
            Module = Module,
            Kind = Kind,
            Restart = Restart,
            IsInputClosed = IsInputClosed,
            SourceHash = sourceHash,
        };
        upgraded.Arguments.Clear();
        upgraded.Environment.Clear();
        upgraded.Settings.Clear();
        return upgraded;
    }

    /// <summary>
    /// Returns whether two templates have the same source, options and settings, whichever compiler made their images.
    /// </summary>
    public bool IsEquivalentTo(Template other) =>
        (SourceHash, Kind, Restart, IsInputClosed, Grants, ExpireAfter)
            == (other.SourceHash, other.Kind, other.Restart, other.IsInputClosed, other.Grants, other.ExpireAfter)
        && RecipeVersion == other.RecipeVersion
        && Arguments.Equals(other.Arguments)
        && Environment.Equals(other.Environment)
        && Settings.Equals(other.Settings);

    public static bool IsForSetting(HostRequest request) => request.Index <= Setting.FirstIndex;

    /// <summary>Answers a request for an argument, an environment variable or a setting.</summary>
    public HostReply ReplyTo(HostRequest request, IReadOnlyList<string> arguments)
    {
        int index = request.Index;
        string? text = index switch
        {
            >= 0 => arguments.ElementAtOrDefault(index),
            > Setting.FirstIndex => Environment.ElementAtOrDefault(-1 - index),
            _ => Settings.ElementAtOrDefault(Setting.FirstIndex - index) is { Chosen: not "" } setting
                ? setting.Chosen
                : null,
        };
        return text is null ? new HostReply.End() : new HostReply.Text(text);
    }

    public bool HasSource(string hash) =>
        SourceHash.StartsWith(hash, StringComparison.Ordinal) || hash.StartsWith(SourceHash, StringComparison.Ordinal);
}

internal sealed partial class Engine
{
    /// <summary>
    /// This process's engine. Any change to the VM or its library can change prices, so the build is part of it.
    /// </summary>
    public static Engine Current { get; } =
        new()
        {
            Version = typeof(Engine).Assembly.GetName().Version!.ToString(3),
            Level = Compatibility.Level,
            Build = Crc32.HashToUInt32([
                .. typeof(Machine).Module.ModuleVersionId.ToByteArray(),
                .. typeof(PythonScript).Module.ModuleVersionId.ToByteArray(),
            ]),
        };

    public string ToText() => $"{Version}+{Build:x8}";
}

internal sealed partial class Identity
{
    /// <summary>Returns the stored form of a tenant's name, which takes no room for the default tenant.</summary>
    public static string TenantOf(string tenant) => tenant == ProgramId.DefaultTenant ? "" : tenant;
}

internal sealed partial class RecordedLimits
{
    /// <summary>What a stored 0 stands for. Recorded limits must keep their meaning, so these never change.</summary>
    public const int DefaultTasks = 20_000,
        DefaultTimers = 20_000,
        DefaultHostCalls = 10_000;

    public int MaxTasks
    {
        get => Tasks == 0 ? DefaultTasks : Tasks;
        set => Tasks = value == DefaultTasks ? 0 : value;
    }

    public int MaxTimers
    {
        get => Timers == 0 ? DefaultTimers : Timers;
        set => Timers = value == DefaultTimers ? 0 : value;
    }

    public int MaxHostCalls
    {
        get => HostCalls == 0 ? DefaultHostCalls : HostCalls;
        set => HostCalls = value == DefaultHostCalls ? 0 : value;
    }
}

internal sealed partial class HostResult
{
    public bool IsCancelled => Type == HostResultData.Cancelled.Type;

    /// <param name="request">The checksum of the function's name and arguments.</param>
    /// <param name="failedAttempts">Before this one.</param>
    public static HostResult Of(
        long number,
        uint request,
        HostResultData result,
        int failedAttempts,
        ProgramClock clock
    )
    {
        TimeSpan? delay = result.DeferredFor ?? result.Retry?.DelayAfter(failedAttempts + 1);
        // Nothing reads the value of an attempt that is repeated, and a request can get a hundred error pages.
        byte[]? value = delay is null ? result.Value ?? result.Exception : null;
        return new()
        {
            Number = number,
            Request = request,
            Value = value?.ToByteString() ?? ByteString.Empty,
            Origin = result.Origin,
            HasAbsorbedCancellation = result.HasAbsorbedCancellation,
            Type = result.Type,
            Message = result.Message.AsStored(),
            RetryDue = delay is null ? 0 : clock.After(delay.Value),
            IsDeferred = result.DeferredFor is not null,
            IsUnrepeatable = result.IsUnrepeatable,
            // An earlier attempt may have been sent.
            WasRefused = result.WasRefused && failedAttempts == 0,
        };
    }

    public HostResultData ToData(Guid step = default) =>
        new(Type.Length == 0 ? Value.ToArrayWithoutCopy() : null, Type, Message)
        {
            Exception = Type.Length > 0 && !Value.IsEmpty ? Value.ToArrayWithoutCopy() : null,
            Step = step,
            Origin = Origin,
            HasAbsorbedCancellation = HasAbsorbedCancellation,
            IsUnrepeatable = IsUnrepeatable,
            WasRefused = WasRefused,
        };
}

internal sealed partial class ClockReading
{
    /// <inheritdoc cref="ProgramClock.Monotonic"/>
    public long Monotonic => Wall + Skew;
}

internal sealed partial class Operation
{
    public uint Checksum => (uint)Call.HashOf(Function, Arguments.Span);
}

internal sealed partial class Call
{
    public CallMode CallMode => (CallMode)Mode;

    public CallKey Key => CallKey.Of(Sender, Number, IdempotencyKey);

    /// <summary>The function whose approval or callback an ending has cancelled. It is not stored.</summary>
    public string? Undecided { get; set; }

    /// <summary>Whether no caller waits for it, so that its failure is an open one.</summary>
    public bool IsUnobserved => CallMode != CallMode.Call || (IsRetained && IdempotencyKey is "");

    /// <summary>About what the call takes in memory, in bytes.</summary>
    public int Size => 500 + 2 * Function.Length + Arguments.Length;

    /// <summary>Identifies the function and its arguments, for a call that has an idempotency key.</summary>
    public ulong RequestHash => Request != 0 ? Request : HashOf(Function, Arguments.Span);

    /// <summary>Returns the request that delivers a one-way call, or a message about a call.</summary>
    public Invoke ToSend() =>
        new(Function, Arguments.ToArrayWithoutCopy(), CallMode.OneWay)
        {
            Cause = Causation.FromBytes(Cause),
            KeptKeys = Kept?.ToByteArray(),
            Depth = Depth,
            Cancels = Cancels,
            IsInquiry = IsInquiry,
            Probe = Probe,
            Chain = Chain.Count > 0 ? [.. Chain] : null,
            Schedule = Schedule,
            Overlap = (Overlap)Overlap,
            TraceParent = TraceParent is "" ? null : TraceParent,
        };

    /// <summary>Whether the program calls itself, and so may call private functions and handlers.</summary>
    public bool IsInternal => Sender == 0 || WasTimer;

    public static ulong HashOf(string function, ReadOnlySpan<byte> arguments) =>
        XxHash3.HashToUInt64(arguments, (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(function)));
}

internal sealed partial class CallResult
{
    /// <summary>The <see cref="Type"/> of a call that a person or another run has stopped.</summary>
    public const string Cancelled = "CancelledError";

    /// <summary>The <see cref="Type"/> of a call that has failed with a <c>CancelledError</c> of its own.</summary>
    public const string StrayCancellation = "asyncio.CancelledError";

    /// <summary>The characters kept of an exception's message and of its traceback.</summary>
    private const int MaxText = 10_000;

    public FailureKind FailureKind => (FailureKind)Failure;

    public int Size => 200 + Value.Length + 2 * (Message.Length + Traceback.Length);

    /// <summary>See <see cref="UncaughtException.Parts"/>. They are not stored: a retry replays.</summary>
    public IReadOnlyList<FailurePart> Parts { get; private set; } = [];

    public static CallResult Failed(FailureKind kind, string message, string type = "", string traceback = "") =>
        new()
        {
            Failure = (int)kind,
            Message = Shorten(message),
            Type = Shorten(type),
            Traceback = Shorten(traceback),
        };

    public static CallResult Raised(string type, string text) => Failed(FailureKind.Raised, $"{type}: {text}", type);

    public static CallResult Raised(UncaughtException raised)
    {
        CallResult result = Failed(FailureKind.Raised, raised.Message, raised.Type, raised.Traceback);
        result.Parts = raised.Parts;
        result.Value = raised.Serialized?.ToByteString() ?? ByteString.Empty;
        return result;
    }

    /// <summary>Whether it stands in for a corrupt result, so that the call's arguments are unknown too.</summary>
    public bool IsCorrupt => FailureKind == FailureKind.Rejected && Type == nameof(Corrupt);

    public static CallResult Corrupt() =>
        Failed(
            FailureKind.Rejected,
            "The call has run, but its result is corrupt in the store. Do not repeat it under another key without "
                + "checking the program's history.",
            nameof(Corrupt)
        );

    /// <summary>Returns the form in which a receipt is stored among the results of calls.</summary>
    public static CallResult Of(BatchReceipt receipt, DateTimeOffset now)
    {
        CallResult result = Failed(FailureKind.Rejected, receipt.Detail, receipt.Verdict.ToString());
        result.At = now.ToUnixTimeMilliseconds();
        return result;
    }

    /// <summary>Reads what <see cref="Of"/> has written. A corrupt result is a failure.</summary>
    public BatchReceipt ToReceipt() =>
        new(
            Enum.TryParse(Type, out BatchVerdict verdict) && Enum.IsDefined(verdict) ? verdict : BatchVerdict.Failed,
            Message
        );

    public ProgramFailure ToFailure(DateTimeOffset at, string function) => new(at, function, Type, Message, Traceback);

    public IResponse ToResponse() =>
        Failure == 0
            ? new Returned(Value.ToArrayWithoutCopy()) { HasAbsorbedCancellation = HasAbsorbedCancellation }
            : new Failed(FailureKind, Message, Type, Traceback)
            {
                Exception = Value.IsEmpty ? null : Value.ToArrayWithoutCopy(),
                HasAbsorbedCancellation = HasAbsorbedCancellation,
            };

    private static string Shorten(string text) => Excerpt.Of(text, MaxText);
}

internal static class ByteStrings
{
    /// <summary>The caller must not change the array.</summary>
    public static byte[] ToArrayWithoutCopy(this ByteString bytes) =>
        MemoryMarshal.TryGetArray(bytes.Memory, out ArraySegment<byte> segment)
        && segment.Count == segment.Array!.Length
            ? segment.Array
            : bytes.ToByteArray();

    public static ByteString ToByteString(this byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    /// <summary>
    /// Replaces unpaired surrogates as protobuf does, so that live execution sees what a replay will.
    /// </summary>
    public static string AsStored(this string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF')
            ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text))
            : text;
}

internal sealed partial class JournalRecord
{
    /// <summary>The result of a host call, if that is what it records.</summary>
    public HostResult? HostResult => HostCallCompleted ?? OperationCompleted;

    /// <summary>Whether it leads to a call of one of the program's functions.</summary>
    public bool IsCall => CallAccepted is { Function.Length: > 0 } || HasTimerFired;

    /// <summary>Whether it is an upgrade, a restore or a retry, which no replay can cross.</summary>
    public bool ReplacesState => Upgraded is not null || Restored is not null;
}
