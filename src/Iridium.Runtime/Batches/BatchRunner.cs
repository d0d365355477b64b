using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Workers;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Batches;

/// <summary>
/// Handles one <see cref="BatchRequest"/>. The program does not run between the check of the filter and the action.
/// </summary>
internal sealed class BatchRunner(ProgramRuntime runtime)
{
    /// <summary>Returns whether the check must see the outcome of the calls that the program has accepted.</summary>
    public static bool ReadsState(BatchRequest batch) =>
        !batch.IsExcluded && (batch.Labels.Length > 0 || ReadsStatus(batch));

    /// <param name="stored">The receipt, if the store has one.</param>
    public IResponse Run(BatchRequest batch, CallResult? stored, DateTimeOffset now)
    {
        CallKey key = BatchRequest.ReceiptKeyOf(batch.Job);
        if ((runtime.Inbox.FindResult(key) ?? stored) is { } earlier)
            return earlier.ToReceipt();
        IResponse response = Check(batch, now) ?? Perform(batch, now);
        if (response is BatchReceipt receipt)
            runtime.Requests.KeepResult(key, CallResult.Of(receipt, now));
        return response;
    }

    private static bool ReadsStatus(BatchRequest batch) =>
        batch.Status is ProgramStatus.Waiting or ProgramStatus.Idle || batch.WaitingAt is not null;

    /// <returns>Null if the program matches.</returns>
    private IResponse? Check(BatchRequest batch, DateTimeOffset now)
    {
        if (batch.IsExcluded)
            return BatchReceipt.NoMatch;
        if (runtime.Execution.HasEnded)
            return BatchReceipt.Ended;
        SourceLocation? place = ReadsStatus(batch) ? WaitingPlace.Of(runtime, runtime.Tasks) : null;
        ProgramStatus status = WaitingPlace.StatusOf(runtime.Execution.Status, place);
        // A one-shot program need never block, so it is checked while it computes.
        bool isServing = runtime.Context.IsService && !runtime.IsBlocked;
        // An activation repeats the host calls that a program waits for, and it is running until they are pending
        // again.
        bool hasUnknownStatus = ReadsStatus(batch) && status == ProgramStatus.Running;
        if (ReadsState(batch) && (isServing || hasUnknownStatus))
            return new Busy("it is running");
        bool hasStatus =
            (batch.Status is not (ProgramStatus.Waiting or ProgramStatus.Idle) || status == batch.Status)
            && (batch.Status != ProgramStatus.Running || isServing || status == ProgramStatus.Running)
            && (batch.WaitingAt is null || place == batch.WaitingAt);
        string[] labels = ProgramLabels.Of((runtime.Execution.Current?.Machine as PythonMachine)?.Values).Split('\n');
        return hasStatus && !batch.Labels.Except(labels).Any() ? null : BatchReceipt.NoMatch;
    }

    /// <returns>A <see cref="BatchReceipt"/>, or <see cref="Busy"/> if nothing was done.</returns>
    private IResponse Perform(BatchRequest batch, DateTimeOffset now)
    {
        runtime.Journal.Advance(now);
        if (batch.Operation == BatchOperation.Call)
            return AcceptCall(batch);
        if (batch.Operation == BatchOperation.Cancel)
            return CancelCalls($"job {batch.Job}", now);
        runtime.Execution.Terminate($"job {batch.Job}");
        return new BatchReceipt(BatchVerdict.Done, "");
    }

    private IResponse AcceptCall(BatchRequest batch)
    {
        var invoke = new Invoke(batch.Function, batch.Arguments, CallMode.Send);
        var request = new Request(runtime.Context.Id, invoke) { Sender = batch.Job, Number = BatchRequest.CallNumber };
        return runtime.Requests.OnInvoke(new DeliveredRequest(0, request), invoke, ended: null) switch
        {
            Busy busy => busy,
            Failed failed => new BatchReceipt(BatchVerdict.Failed, failed.Message),
            _ => new BatchReceipt(BatchVerdict.Done, ""),
        };
    }

    private BatchReceipt CancelCalls(string by, DateTimeOffset now)
    {
        CallKey[] calls = runtime.Inbox.CallsInFlight;
        if (calls.Length == 0)
            return new BatchReceipt(BatchVerdict.NothingToDo, "It had no call in flight.");
        foreach (CallKey call in calls)
            runtime.Requests.OnCancel(call, by, stored: null);
        runtime.Tick(now);
        return new BatchReceipt(BatchVerdict.Done, calls.Length == 1 ? "1 call" : $"{calls.Length} calls");
    }
}
