using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Prompt;

/// <summary>Answers the requests of an interactive session, between two slices of its program.</summary>
internal sealed class PromptHandler(ProgramRuntime runtime, Guid id)
{
    private readonly PromptMachines _machines = new(
        new Vm.Isa.Limits
        {
            HeapBytes = runtime.Limits.HeapBytes,
            StackSlots = runtime.Limits.StackSlots,
            OutputBytes = runtime.Limits.OutputBytes,
        },
        id
    );

    private bool IsEvaluating => runtime.Execution is { Current: not null, RunExit: null };

    public IResponse Handle(PromptRequest request)
    {
        if (runtime.Execution.HasEnded)
            return new Failed(FailureKind.Ended, "The session has ended.");
        switch (request)
        {
            case PromptRequest.FindUnknownNames find:
                return new PromptNames(_machines.UnknownNames(find.Source));
            case PromptRequest.Complete complete:
                return new PromptNames(_machines.Complete(complete.Typed));
            case PromptRequest.View view:
                return new PromptViewed(_machines.View(view.Part));
            case PromptRequest.Interrupt:
                runtime.Execution.Interrupt();
                return new Done();
            case PromptRequest.Evaluate evaluate when !IsEvaluating:
                return new PromptEvaluated(Evaluate(evaluate));
            case PromptRequest.Clear clear when !IsEvaluating:
                _machines.Clear(clear.Part);
                return new Done();
            case PromptRequest.ReadOutcome when runtime.Execution.RunExit is not null:
                return new PromptEvaluated(_machines.Finish(runtime.Execution.Report()));
            default:
                return new Busy("an evaluation is running");
        }
    }

    private PromptOutcome Evaluate(PromptRequest.Evaluate request)
    {
        Machine? machine = _machines.Prepare(request.Source, request.Programs, out PromptOutcome? outcome);
        if (machine is null)
            return outcome!;
        IReadOnlyList<string> arguments = (request.Source as PromptSource.AssemblyFile)?.Arguments ?? [];
        return new PromptOutcome.Started(runtime.Execution.Evaluate(machine, arguments));
    }
}
