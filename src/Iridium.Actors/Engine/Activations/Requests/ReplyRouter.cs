using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Those who have addressed one activation. Each of their requests gets a response, or they learn that the activation
/// has ended, and repeat it.
/// </summary>
internal sealed class ReplyRouter(Activation activation, IActivationHost host)
{
    private readonly HashSet<object> _addresses = [];
    private readonly Requesters _requesters = new();
    private readonly List<Requester> _delivered = [];

    /// <summary>Whether the step in flight has requests, which the worker may hand back.</summary>
    public bool HasDelivered => _delivered.Count > 0;

    /// <summary>Whether the latest response of the worker, or a later refusal, has said to try again.</summary>
    public bool ExpectsRepetition { get; private set; }

    /// <summary>The size of the stored results that those requests have with them.</summary>
    public long DeliveredResultBytes { get; private set; }

    /// <summary>Notes a transmitter that may send further requests directly.</summary>
    public void Add(object address) => _addresses.Add(address);

    /// <summary>Returns a request as the worker gets it: with a number in place of its sender's address.</summary>
    public DeliveredRequest Deliver(RequestQueue.Ready ready, IRequest body)
    {
        _delivered.Add(ready.Requester);
        DeliveredResultBytes += ready.Stored?.Size ?? 0;
        Request request = ready.Requester.Request;
        Request delivered = ReferenceEquals(body, request.Body) ? request : request with { Body = body };
        return new DeliveredRequest(_requesters.Add(ready.Requester), delivered, ready.IsLookedUp, ready.Stored)
        {
            IsOutdated = request.LatestDeletion < activation.Record.PreviousDeletion,
        };
    }

    /// <summary>Notes that the step in flight has ended.</summary>
    /// <param name="handled">The number of its requests that the worker has handled.</param>
    /// <returns>The other requests; null if there are none.</returns>
    public List<Requester>? EndStep(int handled)
    {
        Invariant.Require(handled <= _delivered.Count, "A step handles only the requests that it was given.");
        List<Requester>? unhandled = handled < _delivered.Count ? _delivered[handled..] : null;
        _delivered.Clear();
        DeliveredResultBytes = 0;
        return unhandled;
    }

    /// <summary>
    /// Returns whether an effect is a reply that would be wrong if this activation had been replaced. Its successor may
    /// know further calls, and a retry may have reopened one that has failed. Nor would the successor keep a promise to
    /// wake an event after a handler that it has finished already, or ever see a notice that was consumed here. And an
    /// event would be skipped for the version of an instance that has been erased.
    /// </summary>
    public bool NeedsOwnership(ProgramEffect effect) =>
        effect is ProgramEffect.Respond respond
        && respond.Response switch
        {
            Failed { Kind: FailureKind.CallNotFound or FailureKind.Raised or FailureKind.Limit }
            or Busy { WakesEvents: true } => _requesters.Find(respond.Requester).IsAboutCall,
            Done => _requesters.Find(respond.Requester).IsNotice,
            OnOtherVersion => true,
            _ => false,
        };

    /// <summary>Passes on a worker's response.</summary>
    public void Respond(ProgramEffect.Respond respond)
    {
        if (_requesters.Resolve(respond) is not { } to)
            return;
        ExpectsRepetition = respond.Response is Busy or Resend;
        IResponse response = respond.Response switch
        {
            Done when to.IsUpgrade => new Descriptions([activation.Description]),
            Outdated => new Outdated(activation.Record.PreviousDeletion),
            StateInspected(var functions, var timers, var variables, var trace, var machine) => new Inspected(
                new ProgramInspection(activation.Description, functions, timers, variables, trace, machine)
            ),
            var other => other,
        };
        Reply(to.Address, to.Correlation, respond.Attempt, response);
    }

    public void Respond(Requester to, IResponse response) =>
        Reply(to.Address, to.Request.Correlation, to.Request.Attempt, response);

    /// <summary>Responds without inviting the sender to address this activation directly.</summary>
    public void TurnAway(Requester to, IResponse response)
    {
        if (response is Busy busy)
        {
            ExpectsRepetition = true;
            response = busy with { HasMetProgram = true };
        }
        host.Tell(to.Address, to.Request.ReplyWith(response));
    }

    /// <summary>Answers everyone who waits for the worker, because the program will never commit again.</summary>
    public void FailDelivered(Failed failure)
    {
        foreach (Requesters.Entry to in _requesters.TakeAll())
            Reply(to.Address, to.Correlation, to.Attempt, failure);
    }

    /// <summary>Has the senders of events read them again, because a commit was rejected.</summary>
    /// <remarks>The cause can be that an event has left the inbox. Its repetition would end each activation.</remarks>
    public void TurnAwayEvents()
    {
        foreach (Requesters.Entry to in _requesters.TakeAll().Where(entry => entry.IsEvent))
            Reply(to.Address, to.Correlation, to.Attempt, new Busy("its events have changed"));
    }

    /// <summary>Tells everyone that the activation takes no more requests.</summary>
    public void Dismiss()
    {
        activation.IsEnding = true;
        AskForRepetitions();
    }

    /// <summary>Has everyone repeat their requests, because the program has left the worker that had them.</summary>
    public void Forget()
    {
        _requesters.TakeAll();
        AskForRepetitions();
    }

    private void AskForRepetitions()
    {
        foreach (object address in _addresses)
            host.Tell(address, new Deactivated(activation.Id));
        _addresses.Clear();
    }

    private void Reply(object address, long correlation, int attempt, IResponse response) =>
        host.Tell(
            address,
            new Reply(correlation, attempt, response, activation.Record.Sender)
            {
                LatestDeletion = host.LatestDeletion,
                Tenant = activation.Id.Tenant,
            }
        );
}
