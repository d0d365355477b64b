using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Deployments;

/// <summary>A version that a program should be upgraded to.</summary>
/// <param name="Watches">
/// The calls that the program's watches will make. The store holds them, and the new version must accept them.
/// </param>
internal sealed record UpgradeOffer(ProgramVersion Target, IReadOnlyList<Call> Watches)
{
    public int Version => Target.Template.Version;

    /// <summary>Why the node cannot serve the version's host calls; null if it can.</summary>
    public string? Obstacle { get; init; }
}

/// <summary>A version's image with the old code that a program still reaches, and that code's host functions.</summary>
internal sealed record LinkedImage(byte[] Bytes, ImmutableArray<OldHostFunction> HostFunctions);

/// <summary>How an upgrade went. Either <see cref="Code"/> or <see cref="Rejection"/> is set.</summary>
internal sealed record UpgradeOutcome(int Version, long Fuel)
{
    public ProgramVersion? Code { get; init; }

    /// <summary>The image of <see cref="Code"/>, if it differs from the deployed one.</summary>
    public LinkedImage? LinkedImage { get; init; }

    public UpgradeReport Report { get; init; } = new();

    public string? Rejection { get; init; }
}

/// <summary>
/// Upgrades a program at the first point where that is allowed. The upgrade is one record, which is committed together
/// with a snapshot and the program's new origin, so a crash leaves the program wholly on one version.
/// </summary>
internal sealed class ProgramUpgrades(
    ProgramContext context,
    Journal log,
    OutputGate gate,
    Inbox inbox,
    InputLines input,
    HostCallBroker host,
    RuntimeExecutor executor,
    ProgramSnapshot snapshot
)
{
    /// <summary>A rejection is kept in the program's row, and its traceback can have any length.</summary>
    private const int MaxReason = 4000;

    private static readonly ConditionalWeakTable<VerifiedImage, Tuple<string, LinkedImage>> LinkedImages = [];

    private readonly List<DeferredRequest> _deferred = [.. snapshot.Deferred];
    private UpgradeOffer? _offer;
    private UpgradeOutcome? _outcome;
    private HashSet<Call>? _queuedAtOffer;
    private Call? _inheritedCall;
    private long _inheritedReads;
    private Call? _acceptedEvent;
    private bool _passesQueue;
    private OldHostCalls? _oldCalls;

    /// <summary>
    /// Lets a plan cancel the upgrade of its copy, and learn the fuel that it has used. A program's own upgrade is
    /// never cancelled.
    /// </summary>
    public (CancellationToken Token, Action<long>? ReportFuel) Cancellation { get; set; }

    public bool IsPending => _offer is not null && !executor.HasEnded;

    /// <summary>The version that a call which is accepted now will wait for; 0 if there is none.</summary>
    public int AwaitedVersion => _offer?.Version ?? 0;

    /// <summary>The code for which a call that is accepted now is meant.</summary>
    public ProgramVersion CodeOfNewCalls => _offer?.Target ?? new ProgramVersion(context.Template, context.Image!);

    public bool IsDue => _offer is not null && (IsPossible || (executor.IsUnstarted && !IsUntaken));

    /// <summary>Whether the program is at a point where it may be upgraded.</summary>
    public bool IsPossible => log.IsLive && !IsUntaken && executor.CanUpgrade && !HasInheritedWork && !HasAcceptedEvent;

    /// <summary>
    /// Whether the program waits for the commit of its upgrade to be taken, whose snapshot must be the state right
    /// after it.
    /// </summary>
    public bool IsUntaken { get; private set; }

    /// <summary>Whether an upgrade's watches or starts are in flight.</summary>
    public bool HasDeferredRequests => _deferred.Count > 0;

    /// <remarks>
    /// The previous activation may have started its next call, or read its lines, and called a host function. That work
    /// must make the same call under the same idempotency key, so it runs on the same code. A call that was accepted
    /// while this upgrade was pending has not started.
    /// </remarks>
    private bool HasInheritedWork =>
        input.Reads < _inheritedReads
        || (
            _inheritedCall is not null
            && _inheritedCall.AwaitsVersion != _offer?.Version
            && inbox.Queued.Contains(_inheritedCall)
        );

    /// <remarks>
    /// An event that has left the inbox cannot be routed again, so its handler starts on the version that has accepted
    /// it. As a queued call, it would make the instance reject a version that renames the handler.
    /// </remarks>
    private bool HasAcceptedEvent => _acceptedEvent is not null && inbox.Queued.Contains(_acceptedEvent);

    public static IEnumerable<string> MigrationsOf(VerifiedImage image) =>
        image.Version == Vm.Isa.InstructionSet.ValueVersion ? Upgrader.MigrationsOf(image) : [];

    public void Offer(UpgradeOffer offer)
    {
        if (offer.Version <= context.Template.Version)
            return;
        // Later calls were meant for the new version. If it lacks their functions, they fail, and the upgrade does not.
        _offer = offer;
        _queuedAtOffer = new HashSet<Call>(
            inbox.Queued.Where(call => call.AwaitsVersion != offer.Version),
            ReferenceEqualityComparer.Instance
        );
        if (!_passesQueue)
            _acceptedEvent = inbox.Queued.LastOrDefault(call =>
                call.Event is not null && _queuedAtOffer.Contains(call)
            );
    }

    /// <summary>
    /// Lets a copy upgrade before its queued calls, which have had no effect that a repetition must match.
    /// </summary>
    public void ClearInheritedCall() => (_inheritedCall, _passesQueue) = (null, true);

    /// <summary>Notes what the previous activation has left, and repeats its deferred requests.</summary>
    public void Resume()
    {
        _inheritedCall = inbox.Queued.FirstOrDefault(call => call.Function.Length > 0);
        _inheritedReads = input.Reads + input.Count;
        foreach (DeferredRequest request in _deferred.Where(one => !host.Running.Contains(one.Number)))
            Emit(request);
    }

    /// <returns>False if no upgrade is due. Otherwise <see cref="TakeOutcome"/> says how it went.</returns>
    public bool TryUpgrade()
    {
        if (!IsDue)
            return false;
        UpgradeOffer offer = _offer!;
        HashSet<Call> queued = _queuedAtOffer!;
        _offer = null;
        _queuedAtOffer = null;
        _inheritedCall = null;
        _acceptedEvent = null;
        // The calls that have waited for the upgrade must not reach the host before a rejection is stored, or a crash
        // could let them run on both versions.
        log.RequireEntry();
        _outcome = Upgrade(offer, queued);
        host.Events.EndTurn();
        return true;
    }

    /// <summary>Returns the <see cref="OldHostCalls.Mask"/>. It can include code that has just finished.</summary>
    /// <param name="isExact">Whether that is worth reading the whole heap.</param>
    public long FindOldHostCalls(bool isExact)
    {
        if (context.Template.OldHostFunctions.Count == 0 || executor.Current?.Machine is not PythonMachine python)
            return 0;
        // What the state no longer reaches, it cannot reach again.
        if (_oldCalls?.Machine == python.Values && (_oldCalls.Mask == 0 || !(isExact || _oldCalls.IsOutdated)))
            return _oldCalls.Mask;
        IEnumerable<Call> calls = host.Schedule.Timers.Select(timer => timer.Call).Concat(inbox.Queued);
        _oldCalls = new OldHostCalls(python.Values, calls.Select(call => call.Function));
        return _oldCalls.Mask;
    }

    public UpgradeOutcome? TakeOutcome()
    {
        UpgradeOutcome? outcome = _outcome;
        _outcome = null;
        return outcome;
    }

    public void CommitTaken() => IsUntaken = false;

    public void Complete(long number) => _deferred.RemoveAll(request => request.Number == number);

    public void Save(ProgramSnapshot snapshot) => snapshot.Deferred.AddRange(_deferred);

    private static Tuple<string, LinkedImage> Serialize(VerifiedImage image)
    {
        byte[] bytes = image.ToBytes();
        IEnumerable<OldHostFunction> old =
            from stub in OldHostCalls.StubsOf(image.Values!)
            let name = HostImports.NameOf(stub.Program, stub.Code)
            select new OldHostFunction { Name = name, Signature = HostSignatures.OfStub(stub) };
        return Tuple.Create(Template.HashOf(bytes), new LinkedImage(bytes, [.. old]));
    }

    private static string ReasonOf(UpgradeResult.Rejected rejected)
    {
        string reason = $"{rejected.Reason}\n{rejected.Traceback}".TrimEnd();
        return Excerpt.Of(reason, MaxReason).AsStored();
    }

    private UpgradeOutcome Upgrade(UpgradeOffer offer, HashSet<Call> queued)
    {
        (Template target, VerifiedImage image) = offer.Target;
        Template current = context.Template;
        if (offer.Obstacle is { } obstacle)
            return new UpgradeOutcome(offer.Version, 0)
            {
                Rejection =
                    $"Its node cannot serve version {offer.Version}, because of {obstacle}. "
                    + $"Release an application that can, and run `iridium upgrade {target.Deployment}`.",
            };
        if (executor.IsUnstarted)
            return StartOn(offer.Target);
        if (executor.Current!.Machine is not PythonMachine python)
            return new UpgradeOutcome(offer.Version, 0) { Rejection = Upgrader.OnlyPython };
        long latestNumber = host.LatestNumber(executor.Current!);
        var staging = new UpgradeHost(context, target, log.Clock, host.Schedule, inbox, executor, latestNumber)
        {
            Watches = offer.Watches,
            Queued =
            [
                .. inbox.Occurrences.Parked,
                .. inbox.Queued.Where(call =>
                    call.Function.Length > 0 && (call.Sender == 0 || call.Due > 0 || queued.Contains(call))
                ),
            ],
        };
        UpgradeResult result = Upgrader.Run(
            new UpgradeRequest(python, image, staging)
            {
                Module = current.Module,
                OldVersionNumber = current.Version,
                Fuel = executor.Limits.CallFuel,
                Prune = target.Prunes,
                MaxPayloadBytes = executor.Limits.PayloadBytes,
                CancellationToken = Cancellation.Token,
                Cancelled = Cancellation.ReportFuel,
            }
        );
        return result is UpgradeResult.Upgraded upgraded
            ? Commit(upgraded, offer.Target, staging)
            : new UpgradeOutcome(offer.Version, result.FuelUsed)
            {
                Rejection = ReasonOf((UpgradeResult.Rejected)result),
            };
    }

    private UpgradeOutcome Commit(UpgradeResult.Upgraded upgraded, ProgramVersion target, UpgradeHost staging)
    {
        VerifiedImage image = upgraded.Machine.Image;
        Tuple<string, LinkedImage>? linked = image == target.Image ? null : LinkedImages.GetValue(image, Serialize);
        string module = context.Template.Module;
        string sourceHash = module.Length == 0 ? "" : Convert.ToHexString(target.Image.SourceHash(module).Span);
        Template template = context.Template.UpgradedTo(
            target.Template,
            linked?.Item1,
            linked?.Item2.HostFunctions ?? [],
            sourceHash
        );
        ChangeVersion(template, image, upgraded.Report.Migrations);
        long hostCalls = host.UseNumbersUpTo(staging.HostCalls, executor.Current!);
        executor.Replace(upgraded.Machine, hostCalls, staging.RandomNumbers);
        staging.ApplyTimers(host.Timers);
        _deferred.AddRange(staging.Deferred);
        foreach (DeferredRequest request in staging.Deferred)
            Emit(request);
        return new UpgradeOutcome(template.Version, upgraded.FuelUsed)
        {
            Code = new ProgramVersion(template, image),
            LinkedImage = linked?.Item2,
            Report = upgraded.Report,
        };
    }

    /// <summary>
    /// An instance that starts again has no state, so it starts on the new version as a new one would.
    /// </summary>
    private UpgradeOutcome StartOn(ProgramVersion target)
    {
        ChangeVersion(target.Template, target.Image, migrations: []);
        executor.Reload();
        return new UpgradeOutcome(target.Template.Version, 0) { Code = target };
    }

    private void ChangeVersion(Template template, VerifiedImage image, IEnumerable<string> migrations)
    {
        Invariant.Require(!IsUntaken, "Each upgrade has a commit and a snapshot of its own.");
        // The timers that migrations have set count from this time.
        log.RecordTime();
        var change = new VersionChange
        {
            From = context.Template.Version,
            To = template.Version,
            At = log.Clock.Now.ToUnixTimeMilliseconds(),
            Migrations = { migrations },
        };
        log.Record(new JournalRecord { Upgraded = change });
        gate.RequireCommit();
        context.Template = template;
        context.Image = image;
        IsUntaken = true;
        _oldCalls = null;
    }

    private void Emit(DeferredRequest deferred)
    {
        HostCallRequest request =
            deferred.Module.Length > 0
                ? new HostCallRequest.Start(deferred.Module, deferred.Program, deferred.Node)
                : new HostCallRequest.Watch(
                    deferred.Watched,
                    deferred.Program is "" ? null : deferred.Program,
                    deferred.Call.Function,
                    deferred.Call.Arguments.ToByteArray()
                );
        var call = new ProgramEffect.CallHost(deferred.Number, request, Cause: Guid.Empty, TraceParent: "");
        gate.Emit(call.WithCode(context.Image!, context.Template.ProgramKind));
    }
}
