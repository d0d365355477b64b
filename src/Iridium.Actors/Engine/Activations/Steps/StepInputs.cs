using Iridium.Runtime.Events;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// What an activation has not told its worker yet, apart from requests. The next step takes all of it.
/// </summary>
internal sealed class StepInputs(Activation activation)
{
    private readonly List<StepInput> _inputs = [];
    private List<StepInput>? _acceptances;
    private Opening? _opening;
    private RecordedLimits? _sentLimits;
    private OfferedVersion? _seenOffer;
    private OfferedVersion? _unsentOffer;
    private OfferedVersion? _sentOffer;
    private int _heldVersion;

    /// <summary>Whether no outcome of a host call or a send is waiting.</summary>
    public bool IsEmpty => _inputs.Count == 0;

    /// <summary>Whether a timer of the program is due.</summary>
    public bool IsAlarmDue { get; set; }

    /// <inheritdoc cref="Step.NextEvent"/>
    public NextEvent? NextEvent { get; set; }

    /// <summary>Whether a commit has succeeded since the previous step.</summary>
    public bool HasConfirmation { get; set; }

    /// <summary>Sets what the first step loads.</summary>
    public void Open(Opening opening)
    {
        _opening = opening;
        _sentLimits = opening.Limits;
        // These were for the worker that a parked program has left.
        _seenOffer = null;
        HasConfirmation = false;
    }

    public void Add(StepInput input) => _inputs.Add(input);

    /// <summary>Keeps an acceptance from the steps until <see cref="ReleaseAcceptances"/>.</summary>
    /// <returns>Whether it is the first one that is kept.</returns>
    public bool Hold(StepInput.MessageAccepted accepted)
    {
        (_acceptances ??= []).Add(accepted);
        return _acceptances.Count == 1;
    }

    public void ReleaseAcceptances()
    {
        _inputs.AddRange(_acceptances ?? []);
        _acceptances = null;
    }

    /// <summary>Takes the version that the program has been offered, unless it is held back from that.</summary>
    public void NoteOffer(int heldVersion)
    {
        bool isReleased = heldVersion < _heldVersion && activation.Upgrade?.Version > activation.Template.Version;
        _heldVersion = heldVersion;
        if (activation.Upgrade is not { } offer || (ReferenceEquals(offer, _seenOffer) && !isReleased))
            return;
        // The worker would reject it, and skip the events for its new handlers.
        if (activation.AwaitedUpgrade is not null)
            return;
        _seenOffer = offer;
        if (offer.Version > heldVersion)
            _unsentOffer = offer;
    }

    /// <summary>Offers a version again that the program has rejected.</summary>
    public void RepeatOffer(int rejectedVersion)
    {
        if (_seenOffer?.Version == rejectedVersion)
            _unsentOffer = _seenOffer;
    }

    /// <summary>Returns the offer that the worker has answered; null if it had none.</summary>
    public OfferedVersion? TakeSentOffer()
    {
        OfferedVersion? offer = _sentOffer;
        _sentOffer = null;
        return offer;
    }

    /// <summary>Returns whether a live program needs a step for these inputs alone.</summary>
    public bool AreWorthStep(ProgramState program)
    {
        bool hasSettings = _unsentOffer is not null || !ReferenceEquals(_sentLimits, activation.Tenant.ProgramLimits);
        bool hasEvents = (!IsEmpty || IsAlarmDue) && !activation.Tenant.IsSuspended;
        return hasSettings || hasEvents || (HasConfirmation && program.AwaitsConfirmation);
    }

    /// <param name="isLast">Whether the step only hands the program over, and so gets no new settings.</param>
    public Step TakeStep(DateTimeOffset now, bool isLast)
    {
        RecordedLimits limits = activation.Tenant.ProgramLimits;
        var step = new Step(activation.Number, now)
        {
            Opening = _opening,
            IsCommitted = HasConfirmation,
            Limits = isLast || ReferenceEquals(limits, _sentLimits) ? null : limits,
            Offer = isLast ? null : _unsentOffer,
            Inputs = [.. _inputs],
            NextEvent = NextEvent,
        };
        _sentLimits = limits;
        _sentOffer = step.Offer ?? _sentOffer;
        Clear();
        return step;
    }

    public void Clear()
    {
        _opening = null;
        _unsentOffer = null;
        _inputs.Clear();
        HasConfirmation = false;
        IsAlarmDue = false;
        NextEvent = null;
    }
}
