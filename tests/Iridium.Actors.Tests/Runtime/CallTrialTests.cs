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

        WorkerResponse answer = Try("spin", isDraft: true, engine, cancellation.Token);

        Assert.InRange(Assert.IsType<CopiesCancelled>(answer).Fuel, 3 * CopyRunner.SliceFuel, 5 * CopyRunner.SliceFuel);
    }

    [Theory]
    [InlineData(true, "mail/ada.deliver(7)", "'sent'")]
    [InlineData(false, "deliver() of 'mail/ada'", null)]
    public void A_draft_runs_on_past_a_send_and_a_dry_run_ends_there(bool isDraft, string request, string? result)
    {
        var tried = (CallTried)Try("notify", isDraft, Interpreter.Instance, CancellationToken.None);

        Assert.Equal((request, result), (Assert.Single(tried.Result.Requests), tried.Result.Result));
    }

    private static WorkerResponse Try(string function, bool isDraft, IEngine engine, CancellationToken cancellation)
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
        var call = new TryCall(
            new ProgramId(ProgramId.DefaultTenant, "a"),
            History: null,
            new OfferedVersion(code, [], Obstacle: null),
            limits,
            RuntimeOptions.Default,
            function,
            CallBinder.Bind(images, image: null, function, json: [], maxBytes: 1 << 20).Arguments,
            DateTimeOffset.UnixEpoch
        );
        return new RuntimeTools(images, engine).Handle(call with { IsDraft = isDraft }, cancellation);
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
