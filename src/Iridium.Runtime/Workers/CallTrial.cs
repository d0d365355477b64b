using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

/// <summary>Makes a call on a copy of a program, until it returns or needs an answer from outside.</summary>
internal sealed class CallTrial(TryCall request, ImageCache images, CopyRunner copies)
{
    /// <summary>A draft is one call, for which its author waits a few seconds.</summary>
    private const long DraftFuel = 1_000_000_000;

    /// <summary>A dry run makes its call on many programs.</summary>
    private const long DryRunFuel = 100_000_000;

    // These bound the answer, which a person reads.
    private const int MaxText = 10_000;
    private const int MaxRequests = 20;

    private readonly StringBuilder _output = new();
    private readonly List<string> _requests = [];
    private IResponse? _response;
    private long _fuelLeft = request.IsDraft ? DraftFuel : DryRunFuel;

    public CallTried Run()
    {
        UpgradeOffer? offer = request.Offer is null ? null : images.Load(request.Offer);
        if (request.History is not { } history)
        {
            var created = new ProgramContext(request.Id, offer!.Target.Template, offer.Target.Image, request.Options);
            return Call(Settle(CopyRunner.Create(created, request.Limits, request.Now)));
        }
        if (history.Stored.Latest is not { } latest)
            return Fail("The instance's state is not in the store.");
        ProgramContext context = images.ContextOf(history);
        ProgramRuntime copy = ProgramRuntime.Recover(context, request.IsDraft ? latest with { OutputEnd = 0 } : latest);
        copies.Replay(copy);
        if (request.IsDraft)
        {
            copies.CatchUp(copy, copy.Limits.CallFuel);
            copy = CopyRunner.ActivateBetweenCalls(copy, context, request.Now);
            UpgradeOutcome? outcome = copies.Upgrade(copy, offer!, request.Now, copy.Limits.CallFuel);
            if (outcome is null)
                return Fail("The instance is not waiting at a point where it can be upgraded.");
            if (outcome.Rejection is { } reason)
                return Fail("The instance rejects this code.", reason);
        }
        else
        {
            copy.Activate(request.Now);
            if (offer is not null)
                copy.Upgrades.Offer(offer);
        }
        Settle(copy);
        // What the instance had in flight is not the work of this call.
        _output.Clear();
        _requests.Clear();
        return Call(copy);
    }

    private static string Shorten(string text) => Excerpt.Of(text, MaxText);

    private static CallTried Fail(string error, string traceback = "") =>
        new(new DraftResult { Error = error, Traceback = Shorten(traceback) });

    private static ImmutableArray<ProgramVariable> VariablesOf(ProgramRuntime copy) =>
        VariableReader.Read(copy.Current.Machine, 0, new VariableQuery()).Variables;

    private CallTried Call(ProgramRuntime copy)
    {
        ImmutableArray<ProgramVariable> before = VariablesOf(copy);
        var call = new Invoke(request.Function, request.Arguments, CallMode.Call);
        if (request.IsEvent)
            call = EventGate.Bind(
                call with
                {
                    Event = new EventMark(Position: 0, IsSerial: false),
                },
                copy.Context.Image
            );
        CopyRunner.Call(copy, call, number: 1, request.Now);
        Settle(copy);
        var failure = _response as Failed;
        CallPreview preview = copy.Current.Preview;
        IEnumerable<DraftVariable> variables =
            from now in VariablesOf(copy)
            select new DraftVariable(now.Name, before.FirstOrDefault(was => was.Name == now.Name)?.Value, now.Value);
        var result = new DraftResult
        {
            Result = _response is Returned returned ? preview.Value(returned.Value) : null,
            Error = failure is null ? null : Shorten(failure.Message),
            Traceback = Shorten(failure?.Traceback ?? ""),
            Output = Shorten(_output.ToString()),
            Requests = [.. _requests],
            Variables = [.. variables],
        };
        return new CallTried(result, IsOutOfFuel: copy.CanRun);
    }

    /// <summary>Runs the copy until it waits, or the trial's fuel is used up.</summary>
    private ProgramRuntime Settle(ProgramRuntime copy)
    {
        do
        {
            long before = copies.Fuel;
            copies.RunSlice(copy, request.Now);
            _fuelLeft -= copies.Fuel - before;
            copies.Spend(copy.Upgrades.TakeOutcome()?.Fuel ?? 0);
            while (copy.TryTakeEffect(out ProgramEffect? effect))
                Observe(copy, effect);
        } while (copy.CanRun && _fuelLeft > 0);
        return copy;
    }

    private void Observe(ProgramRuntime copy, ProgramEffect effect)
    {
        if (_requests.Count < MaxRequests && OutgoingCall.Of(copy, effect) is { } call)
            _requests.Add(
                effect is ProgramEffect.Send other && !request.IsDraft
                    ? $"{other.Invoke.Function}() of '{other.Program}'"
                    : call.Name + call.Preview
            );
        switch (effect)
        {
            case ProgramEffect.Respond { Response: Returned or Failed } respond:
                _response = respond.Response;
                break;
            case ProgramEffect.Print print when _output.Length <= MaxText:
                _output.Append(print.Chunk.Text);
                break;
            case ProgramEffect.Send { Invoke: { Cancels: 0, Mode: CallMode.OneWay } } send when request.IsDraft:
                copy.CompleteMessage(send.Number, new Accepted(), request.Now);
                break;
        }
    }
}
