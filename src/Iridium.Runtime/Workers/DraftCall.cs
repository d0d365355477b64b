using System.Collections.Immutable;
using System.Text;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Programs;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Gives a copy of a program undeployed code, and calls one of its functions. Nothing that the copy does leaves it, so
/// the call runs until it returns or needs an answer from outside.
/// </summary>
internal sealed class DraftCall(TryDraft request, ImageCache images, IEngine engine)
{
    private const int SliceFuel = 1_000_000;
    private const long MaxFuel = 1_000_000_000;
    private const int MaxText = 10_000;
    private const int MaxRequests = 20;

    private readonly StringBuilder _output = new();
    private readonly List<string> _requests = [];
    private IResponse? _response;
    private UpgradeTrial? _upgrade;

    public DraftTried Run(CancellationToken cancellationToken)
    {
        using var meter = new MeteredEngine(engine, MaxFuel, cancellationToken);
        DraftResult trial;
        try
        {
            trial = Try(meter, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            trial = new DraftResult { Error = $"The call was stopped after {meter.Fuel:N0} instructions." };
        }
        return new DraftTried(
            meter.Fuel + (_upgrade?.Fuel ?? 0),
            trial with
            {
                IsNewInstance = request.History is null,
            }
        );
    }

    private static string Shorten(string text) => Excerpt.Of(text, MaxText);

    private static ImmutableArray<ProgramVariable> VariablesOf(ProgramRuntime copy) =>
        copy.Execution.Current is { } current
            ? VariableReader.Read(current.Machine, 0, new VariableQuery()).Variables
            : [];

    private static CallPreview PreviewOf(ProgramRuntime copy) => new(copy.Execution.Current!.Machine);

    private DraftResult Try(MeteredEngine meter, CancellationToken cancellationToken)
    {
        UpgradeOffer offer = images.Load(request.Offer);
        if (request.History is not { } history)
        {
            var context = new ProgramContext(request.Id, offer.Target.Template, offer.Target.Image, request.Options);
            var created = ProgramRuntime.Create(context, new byte[16], request.Limits);
            created.Activate(request.Now);
            Settle(created, meter);
            return Call(created, meter);
        }
        if (new HistorySpans(history.Stored).Latest is not { } latest)
            return new DraftResult { Error = "The instance's state is not in the store." };
        _upgrade = new UpgradeTrial(images.ContextOf(history), offer, engine, request.Now, cancellationToken)
        {
            KeepsOutput = true,
        };
        UpgradeOutcome? outcome = _upgrade.Upgrade(latest.Snapshot, latest.Entries);
        if (outcome is null)
            return new DraftResult { Error = "The instance is not waiting at a point where it can be upgraded." };
        if (outcome.Rejection is { } reason)
            return new DraftResult { Error = "The instance rejects this code.", Traceback = Shorten(reason) };
        Settle(_upgrade.Copy!, meter);
        // What the instance had in flight is not the work of this call.
        _output.Clear();
        _requests.Clear();
        return Call(_upgrade.Copy!, meter);
    }

    private DraftResult Call(ProgramRuntime copy, MeteredEngine meter)
    {
        ImmutableArray<ProgramVariable> before = VariablesOf(copy);
        var call = new Request(request.Id, new Invoke(request.Function, request.Arguments, CallMode.Call))
        {
            Sender = long.MinValue,
            Number = 1,
            Creation = Creation.FromDeployment,
        };
        copy.Handle(new Requester(call, this), request.Now);
        Settle(copy, meter);
        var failure = _response as Failed;
        return new DraftResult
        {
            Result = _response is Returned returned ? PreviewOf(copy).Value(returned.Value) : null,
            Error = failure is null ? null : Shorten(failure.Message),
            Traceback = Shorten(failure?.Traceback ?? ""),
            Output = Shorten(_output.ToString()),
            Requests = [.. _requests],
            Variables =
            [
                .. VariablesOf(copy)
                    .Select(now => new DraftVariable(
                        now.Name,
                        before.FirstOrDefault(was => was.Name == now.Name)?.Value,
                        now.Value
                    )),
            ],
        };
    }

    /// <summary>Runs the copy until it waits. Its commits go nowhere.</summary>
    private void Settle(ProgramRuntime copy, MeteredEngine meter)
    {
        do
        {
            meter.Stopped.ThrowIfCancellationRequested();
            copy.RunSlice(meter, SliceFuel, request.Now);
            copy.DiscardCommit();
            while (copy.TryTakeEffect(out ProgramEffect? effect))
                Observe(copy, effect);
        } while (copy.CanRun);
    }

    private void Observe(ProgramRuntime copy, ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Respond { To.Address: DraftCall, Response: Returned or Failed } respond:
                _response = respond.Response;
                break;
            case ProgramEffect.Print print when _output.Length <= MaxText:
                _output.Append(print.Chunk.Text);
                break;
            case ProgramEffect.CallHost { Number: > 0 } call when _requests.Count < MaxRequests:
                (string name, byte[] arguments) = copy.Describe(call);
                string tuple = PreviewOf(copy).Value(arguments);
                _requests.Add(name + (tuple.EndsWith(",)", StringComparison.Ordinal) ? $"{tuple[..^2]})" : tuple));
                break;
            case ProgramEffect.Send { Invoke.Cancels: 0 } send:
                if (_requests.Count < MaxRequests)
                    _requests.Add(
                        $"{send.Program}.{send.Invoke.Function}({PreviewOf(copy).Arguments(send.Invoke.Arguments)})"
                    );
                if (send.Invoke.Mode == CallMode.OneWay)
                    copy.CompleteMessage(send.Number, new Accepted(), request.Now);
                break;
        }
    }
}
