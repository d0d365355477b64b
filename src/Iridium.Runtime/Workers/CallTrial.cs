using Iridium.Palladium.Debugging;
using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Makes a call on a copy of a program, up to its first request to the outside. Nothing that the copy does leaves it.
/// </summary>
internal sealed class CallTrial(TryCall request, ImageCache images, IEngine engine, CancellationToken cancellationToken)
{
    private const int SliceFuel = 1_000_000;

    /// <summary>The fuel for the call, and as much for the work that the program has accepted before.</summary>
    private const long MaxFuel = 100_000_000;

    private long _fuel;

    public CallTried Run()
    {
        if (new HistorySpans(request.History.Stored).Latest is not { } latest)
            return Outcome("Its state is not in the store.", hasFailed: true);
        ProgramContext context = images.ContextOf(request.History);
        var copy = ProgramRuntime.Recover(context, latest.Snapshot, 0, latest.Entries, long.MaxValue / 2);
        try
        {
            while (copy.IsRecovering)
                RunSlice(copy);
            copy.Activate(request.Now);
            if (request.Offer is { } offer)
                copy.Upgrades.Offer(images.Load(offer));
            Drain(copy);
            var call = new Request(context.Id, new Invoke(request.Function, request.Arguments, CallMode.Call))
            {
                Sender = long.MinValue,
                Number = 1,
            };
            copy.Handle(new Requester(call, this), request.Now);
            return Describe(copy, Drain(copy));
        }
        catch (OperationCanceledException)
        {
            // The node discards the outcome, and bills the fuel.
            return Outcome("", hasFailed: true);
        }
    }

    private CallTried Describe(ProgramRuntime copy, List<ProgramEffect> effects)
    {
        IResponse? response = effects
            .OfType<ProgramEffect.Respond>()
            .LastOrDefault(respond => respond.To.Address == this)
            ?.Response;
        if (response is Failed failed)
            return Outcome(failed.Message, hasFailed: true);
        var preview = new CallPreview(copy.Execution.Current!.Machine);
        if (response is Returned returned)
            return Outcome($"It would return {preview.Value(returned.Value)}.");
        if (effects.OfType<ProgramEffect.CallHost>().FirstOrDefault() is { } host)
        {
            (string name, byte[] arguments) = copy.Describe(host);
            return Outcome($"It would call {name}({preview.Arguments(arguments)}). The trial ends there.");
        }
        if (effects.OfType<ProgramEffect.Send>().FirstOrDefault() is { } send)
            return Outcome($"It would call {send.Invoke.Function}() of '{send.Program}'. The trial ends there.");
        return Outcome(copy.CanRun ? "It computes for longer than a trial lasts." : "It would wait.");
    }

    private CallTried Outcome(string detail, bool hasFailed = false) =>
        new(_fuel, hasFailed, detail[..Math.Min(detail.Length, SearchOutcome.MaxReasonLength)]);

    /// <summary>Runs a live copy until it waits, and returns its requests and responses.</summary>
    private List<ProgramEffect> Drain(ProgramRuntime copy)
    {
        List<ProgramEffect> effects = [];
        long limit = _fuel + MaxFuel;
        do
        {
            RunSlice(copy);
            _fuel += copy.Upgrades.TakeOutcome()?.Fuel ?? 0;
            copy.DiscardCommit();
            while (copy.TryTakeEffect(out ProgramEffect? effect))
            {
                if (effect is ProgramEffect.Respond or ProgramEffect.CallHost or ProgramEffect.Send)
                    effects.Add(effect);
            }
        } while (copy.CanRun && _fuel < limit);
        return effects;
    }

    private void RunSlice(ProgramRuntime copy)
    {
        cancellationToken.ThrowIfCancellationRequested();
        long before = copy.Execution.Fuel;
        copy.RunSlice(engine, SliceFuel, request.Now);
        _fuel += Math.Max(1, copy.Execution.Fuel - before);
    }
}
