using Iridium.Palladium.Errors;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

/// <summary>Makes a call on a copy of a program, until it returns or needs an answer from outside.</summary>
internal sealed class CallTrial(TryCall request, ImageCache images, CopyRunner copies)
{
    /// <summary>A dry run makes its call on many programs.</summary>
    private const long MaxFuel = 100_000_000;

    /// <summary>Bounds the answer, which a person reads.</summary>
    private const int MaxText = 10_000;

    private long _fuelLeft = MaxFuel;

    public CallTried Run()
    {
        if (request.History.Stored.Latest is not { } latest)
            return new CallTried { Error = "The instance's state is not in the store." };
        ProgramRuntime copy = ProgramRuntime.Recover(images.ContextOf(request.History), latest);
        copies.Replay(copy);
        copy.Activate(request.Now);
        if (request.Offer is not null)
            copy.Upgrades.Offer(images.Load(request.Offer));
        // What the instance had in flight is not the work of this call.
        Settle(copy);
        CopyRunner.Call(copy, new Invoke(request.Function, request.Arguments, CallMode.Call), number: 1, request.Now);
        return Settle(copy);
    }

    private static CallTried Observe(CallTried tried, ProgramRuntime copy, ProgramEffect effect) =>
        effect switch
        {
            ProgramEffect.Respond { Response: Returned returned } => tried with
            {
                Result = copy.Current.Preview.Value(returned.Value),
            },
            ProgramEffect.Respond { Response: Failed failed } => tried with
            {
                Error = Excerpt.Of(failed.Message, MaxText),
            },
            _ when tried.Request is null && OutgoingCall.Of(copy, effect) is { } call => tried with
            {
                Request = effect is ProgramEffect.Send other
                    ? $"{other.Invoke.Function}() of '{other.Program}'"
                    : call.Name + call.Preview,
            },
            _ => tried,
        };

    /// <summary>Runs the copy until it waits, or the trial's fuel is used up.</summary>
    private CallTried Settle(ProgramRuntime copy)
    {
        var tried = new CallTried();
        do
        {
            long before = copies.Fuel;
            copies.RunSlice(copy, request.Now);
            _fuelLeft -= copies.Fuel - before;
            copies.Spend(copy.Upgrades.TakeOutcome()?.Fuel ?? 0);
            while (copy.TryTakeEffect(out ProgramEffect? effect))
                tried = Observe(tried, copy, effect);
        } while (copy.CanRun && _fuelLeft > 0);
        return tried with { IsOutOfFuel = copy.CanRun };
    }
}
