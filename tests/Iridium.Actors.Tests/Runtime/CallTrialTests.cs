using Iridium.Vm.Execution;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A call on a copy of a new instance, as a worker answers it.</summary>
public sealed class CallTrialTests
{
    private const string Source = """
        from iridium import instance, send
        def spin():
            while True: pass
        def notify():
            send(instance("mail", "ada").deliver, 7)
            return "sent"
        """;

    [Fact]
    public void A_cancelled_trial_reports_the_fuel_that_it_has_used()
    {
        using var cancellation = new CancellationTokenSource();
        var engine = new CancellingEngine(cancellation, cancelsAt: 3 * CopyRunner.SliceFuel);

        WorkerResponse answer = Try("spin", engine, cancellation.Token);

        Assert.InRange(Assert.IsType<RequestFailed>(answer).Fuel, 3 * CopyRunner.SliceFuel, 5 * CopyRunner.SliceFuel);
    }

    [Fact]
    public void A_trial_ends_at_its_first_send()
    {
        var tried = (CallTried)Try("notify", Interpreter.Instance, CancellationToken.None);

        Assert.Equal(("deliver() of 'mail/ada'", null), (tried.Request, tried.Result));
    }

    private static WorkerResponse Try(string function, IEngine engine, CancellationToken cancellation)
    {
        var images = new ImageCache();
        var image = Blob.Of(DrivenHost.Compile(Source).ToBytes());
        var code = new StoredVersion(
            Template.For(images.Verify(image), image.Hash, "a.py", ProgramKind.Service),
            image
        );
        var limits = new RecordedLimits
        {
            HeapBytes = 1 << 20,
            StackSlots = 1 << 12,
            CallFuel = int.MaxValue,
            PayloadBytes = 1 << 20,
        };
        var id = new ProgramId(ProgramId.DefaultTenant, "a");
        var context = new ProgramContext(id, code.Template, images.Verify(image), RuntimeOptions.Default);
        RuntimeCommit created = CopyRunner.Create(context, limits, DateTimeOffset.UnixEpoch).DiscardCommit();
        var stored = new StoredHistory([], [new StoredEntry(1, DateTimeOffset.UnixEpoch, created.Entry)]);
        var call = new TryCall(
            new RecordedHistory(id, [code], stored, RuntimeOptions.Default),
            Offer: null,
            function,
            CallBinder.Bind(images, image: null, function, json: [], maxBytes: 1 << 20).Arguments,
            DateTimeOffset.UnixEpoch
        );
        return new RuntimeTools(images, engine).Handle(call, cancellation);
    }

    private sealed class CancellingEngine(CancellationTokenSource cancellation, long cancelsAt) : IEngine
    {
        public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
        {
            if (machine.FuelUsed >= cancelsAt)
                cancellation.Cancel();
            return Interpreter.Instance.Run(machine, fuel, effects);
        }
    }
}
