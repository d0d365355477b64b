using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Retries;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Finds what cannot be true in the answer to a step. A worker can always harm its own programs. These checks keep it
/// from harming the node, the store or another tenant, and from acting before it has committed.
/// </summary>
/// <param name="sequenceNr">That of the program's latest stored entry.</param>
/// <param name="outputEnd">The offset after its stored output.</param>
/// <param name="fuel">The fuel that it is known to have used.</param>
internal sealed class StepCheck(bool isDurable, long sequenceNr, long outputEnd, long fuel)
{
    /// <summary>
    /// Far more fuel or calls than one step or one replay can add. It keeps the tenant's sums from overflowing.
    /// </summary>
    public const long MaxIncrease = 1L << 40;

    /// <summary>The texts that are kept in a program's row and shown in lists.</summary>
    private const int MaxText = 64 << 10;

    /// <summary>Bounds the task descriptions that an untrusted worker can make the node keep.</summary>
    private const int MaxTasks = 100;

    /// <summary>Bounds the total text of task descriptions, which a limit on their number does not.</summary>
    private const int MaxTasksText = 1 << 20;

    /// <summary>Bounds the rows of one commit. It is above what a program at all its default limits writes.</summary>
    private const int MaxRows = 200_000;

    /// <summary>Adding a retention or a delay to an earlier time cannot overflow.</summary>
    private static readonly DateTimeOffset MaxTime = new(9000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _outputEnd = outputEnd;
    private long _printedEnd = outputEnd;
    private long _fuel = fuel;
    private long _tasksLength;
    private long _failureLength;
    private long _detailLength;
    private string _labels = "";
    private bool _hasCommitted;

    /// <summary>The sequence number of the latest entry that the worker has committed.</summary>
    public long SequenceNr { get; private set; } = sequenceNr;

    /// <summary>The size of the latest snapshot and of the entries after it, which a recovery loads.</summary>
    public long RecoveryBytes { get; private set; }

    /// <summary>The size of the worker's texts that the node keeps, to describe the program.</summary>
    public long KeptTextBytes => sizeof(char) * (_tasksLength + _failureLength + _detailLength);

    /// <summary>Counts what the activation was loaded from.</summary>
    public void NoteLoaded(StoredProgram stored) =>
        RecoveryBytes = (stored.Snapshot?.Data.Length ?? 0) + stored.Entries.Sum(entry => (long)entry.Data.Length);

    /// <summary>Checks an answer, and takes it as the state from which the next one must follow.</summary>
    /// <returns>What is wrong; null if nothing is.</returns>
    public string? Accept(Step step, StepResult result)
    {
        _hasCommitted |= result.Commit is not null;
        string? violation = Check(step, result)
            ?? (result.Commit is { } commit ? Check(commit) : null)
            ?? result.Effects.Select(Check).FirstOrDefault(found => found is not null)
            ?? result.Notices.Select(Check).FirstOrDefault(found => found is not null);
        _fuel = Math.Max(_fuel, result.State.Fuel);
        _detailLength = result.State.Detail?.Length ?? 0;
        foreach (StepNotice notice in result.Notices)
            CountText(notice);
        return violation;
    }

    /// <summary>Checks a commit, and takes it as the one that the next must follow.</summary>
    /// <returns>What is wrong; null if nothing is.</returns>
    public string? Check(RuntimeCommit commit)
    {
        bool hasHistory = commit.Entry is not null || commit.Snapshot is not null;
        if (commit.Entry is not null)
            SequenceNr++;
        RecoveryBytes = commit.Snapshot?.Length ?? RecoveryBytes + (commit.Entry?.Length ?? 0);
        if (isDurable ? commit.SequenceNr != SequenceNr : hasHistory)
            return "a commit does not follow the previous one";
        if (commit.Snapshot is not null && commit.Entry is null)
            return "a snapshot has no entry";
        int rows = commit.Runs.Count + commit.Results.Count + commit.Output.Count + commit.AcceptedEvents.Count;
        if (rows + commit.CallWatches.Count + commit.SettledHostCalls.Count + commit.AnsweredHostCalls.Count > MaxRows)
            return "a commit has too many rows";
        foreach (OutputChunk chunk in commit.Output)
        {
            if (!Follows(chunk, _outputEnd) || chunk.Text.Length == 0)
                return "output is out of order";
            _outputEnd = chunk.End;
        }
        if (!commit.CallWatches.All(watch => IsProgram(watch.Caller)))
            return "it wakes an invalid program";
        if (!commit.AcceptedEvents.All(accepted => IsText(accepted.Key)))
            return "it accepts an invalid event";
        if (AcceptsTwice(commit.AcceptedEvents))
            return "it accepts an event twice";
        if (!commit.Runs.All(IsValid))
            return "it reports an invalid run";
        long maxTime = MaxTime.ToUnixTimeMilliseconds();
        bool areResultsValid = commit.Results.All(one =>
            one.Result.At >= 0 && one.Result.At < maxTime && (one.Key.IdempotencyKey is not { } key || IsText(key))
        );
        return areResultsValid ? null : "a result has an invalid key or time";
    }

    /// <summary>Checks the commit by which a restore or a retry continues a stored history.</summary>
    public static string? Check(RuntimeCommit commit, StoredHistory stored) =>
        new StepCheck(isDurable: true, stored.LastSequence, stored.OutputEnd, fuel: 0).Check(commit);

    public static string? Check(RestingProgram? resting) =>
        resting is null ? null : Check(resting.WaitsAt) ?? Check(new StepNotice.TasksChanged(resting.Tasks));

    /// <summary>The host functions become part of a template, which every check of a contract reads.</summary>
    public static string? Check(LinkedImage? linked) =>
        linked?.HostFunctions.Sum(one => 1L + one.Name.Length + one.Signature.Length) > Vm.Isa.Limits.MaxImageBytes
            ? "its old code has too many host functions"
            : null;

    private static string? Check(SourceLocation? waitsAt) =>
        waitsAt is { Line: < 0 } or { File.Length: > SourceLocation.MaxFileLength }
            ? "it waits at an impossible line"
            : null;

    private static bool IsText(string name)
    {
        try
        {
            Names.ValidateNonEmpty(name, "", "");
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    /// <remarks>A commit that requires a row which it has already deleted would be attempted for ever.</remarks>
    private static bool AcceptsTwice(IReadOnlyList<AcceptedEvent> events) =>
        events.Count > 1 && events.GroupBy(one => one.Key).Any(same => same.Skip(1).Any(one => one.IsNew));

    private static bool IsProgram(string name) => ProgramId.TryParse(ProgramId.DefaultTenant, name) is not null;

    private static bool Follows(OutputChunk chunk, long end) =>
        chunk.Offset >= end && chunk.Offset - end <= MaxIncrease;

    private static bool IsValid(ProgramRun run) =>
        run.Key < 0
        && Enum.IsDefined(run.Status)
        && run is not ({ Status: RunStatus.Queued } or { Status: RunStatus.Skipped, DueAt: null })
        && (run.Target is null || IsProgram(run.Target))
        && (run.Call is null || ProgramRun.IsKept(run.Call))
        && (run.Subject is null || IsText(run.Subject))
        && run.Cause.CalculateSize() + run.Outcome.Length + run.Traceback.Length <= MaxText
        // The row of a run that has not ended is billed once, and so has no more than the reason of a send.
        && run
            is { EndedAt: not null }
                or { Traceback: "", Outcome: "" }
                or { Traceback: "", Target: not null, Outcome.Length: <= 400 };

    private static long LengthOf(ProgramFailure failure) =>
        (long)failure.Function.Length + failure.Type.Length + failure.Message.Length + failure.Traceback.Length;

    private static long LengthOf(ProgramTask task) =>
        new[] { task.Name, task.Call, task.Function, task.File, task.Source, task.WaitsFor }.Sum(text =>
            (long)(text?.Length ?? 0)
        );

    /// <remarks>Tenants share a transmitter, which would fail all their requests for a call without a number.</remarks>
    private static bool IsPlain(ProgramEffect.Send send) =>
        send.Number > 0
        && send.Invoke
            is { Mode: CallMode.Call or CallMode.OneWay, IdempotencyKey: null, DelayMilliseconds: 0, Event: null }
        && send.Invoke is { IsFromInbox: false, IsOwn: false, WasTimer: false }
        && IsProgram(send.Program)
        && IsText(send.Invoke.Function)
        && (send.Invoke.Caller is null || IsProgram(send.Invoke.Caller));

    private static string? Check(StepNotice notice) =>
        notice switch
        {
            StepNotice.OfFailure failed when LengthOf(failed.Failure) > MaxText => "a failure is too long",
            StepNotice.Upgraded { Fuel: < 0 or > MaxIncrease } => "it reports an impossible amount of fuel",
            StepNotice.WentLive { Calls: < 0 } or StepNotice.WentLive { Fuel: < 0 } => "it reports negative counts",
            StepNotice.Upgraded { Rejection.Length: > MaxText } => "a rejection is too long",
            StepNotice.TasksChanged { Tasks.Length: > MaxTasks } => "it describes too many tasks",
            StepNotice.TasksChanged changed when changed.Tasks.Sum(LengthOf) > MaxTasksText => "its tasks are too long",
            StepNotice.Upgraded { SourceHash.Length: > MaxText } => "a hash is too long",
            StepNotice.Upgraded upgraded => Check(upgraded.LinkedImage),
            _ => null,
        };

    private void CountText(StepNotice notice)
    {
        if (notice is StepNotice.TasksChanged changed)
            _tasksLength = changed.Tasks.Sum(LengthOf);
        if (notice is StepNotice.OfFailure failed)
            _failureLength = Math.Max(_failureLength, LengthOf(failed.Failure));
    }

    private string? Check(OutputChunk printed)
    {
        bool follows = Follows(printed, _printedEnd);
        _printedEnd = printed.End;
        return follows ? null : "output is out of order";
    }

    private string? Check(Step step, StepResult result)
    {
        ProgramState state = result.State;
        if (result.Handled < 0 || result.Handled > step.Requests.Length)
            return "it has handled requests that it did not get";
        if (result.Commit is not null && (step.Commit == CommitRule.Never || !state.IsLive))
            return "it commits out of turn";
        if (result.Commit is null && step.Commit > CommitRule.IfNeeded && state.IsLive)
            return "it does not commit";
        long resultBytes = 0;
        foreach (ProgramEffect effect in result.Effects)
            resultBytes += effect is ProgramEffect.Respond respond ? ResultSize.Of(respond.Response) : 0;
        if (resultBytes - ResultSize.Large > step.Room)
            return "it sends results for which it has no room";
        if (!state.IsLive && _hasCommitted)
            return "it has returned to its replay";
        bool areCountsPossible =
            state is { Fuel: >= 0, Calls: >= 0 and <= MaxIncrease, LiveBytes: >= 0 and <= MaxIncrease, Restarts: >= 0 }
            && state is { WantedRoom: >= 0 and <= MaxIncrease, WaitingBytes: >= 0 and <= MaxIncrease }
            && state.Fuel - _fuel <= MaxIncrease;
        if (!areCountsPossible || state.Detail?.Length > MaxText)
            return "it reports impossible counts";
        if (Check(state.WaitsAt) is { } impossible)
            return impossible;
        if (state.Labels != _labels && ProgramLabels.Parse(state.Labels) is null)
            return "it has invalid labels";
        _labels = state.Labels;
        bool isStatusPossible = state.End is null
            ? state.Status
                is ProgramStatus.Running
                    or ProgramStatus.Idle
                    or ProgramStatus.Waiting
                    or ProgramStatus.Restarting
            : state.Status is ProgramStatus.Completed or ProgramStatus.Failed or ProgramStatus.Terminated;
        return isStatusPossible ? null : "it reports a status that only a node can give";
    }

    private string? Check(ProgramEffect effect) =>
        effect switch
        {
            ProgramEffect.CallHost or ProgramEffect.Send or ProgramEffect.Respond when !_hasCommitted =>
                "it acts before its first commit",
            ProgramEffect.Print print => Check(print.Chunk),
            ProgramEffect.Send send when !IsPlain(send) => "it sends an invalid call",
            ProgramEffect.Respond { Response: Busy { IsSuspended: true } } =>
                "it gives a reply that only a node can give",
            ProgramEffect.CallHost { Request: HostCallRequest.Start, Module: null } => "it starts an unknown module",
            _ => null,
        };
}
