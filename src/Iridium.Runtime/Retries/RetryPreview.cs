using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Retries;

/// <summary>Runs a copy of a retried program until it waits, to tell what the real one will do first.</summary>
internal sealed class RetryPreview : IRequestTracker
{
    /// <summary>The real program repeats this work, so a long computation is not followed to its end.</summary>
    private const long MaxFuel = 5_000_000;

    private readonly ProgramRuntime _copy;
    private readonly RecordedItem.Ended _failure;
    private readonly string _output;

    public RetryPreview(ProgramRuntime copy, RecordedItem.Ended failure, DateTimeOffset now, CopyRunner copies)
    {
        _copy = copy;
        _failure = failure;
        copy.Track(this, includesMessages: false);
        copy.Activate(now);
        copy.Tick(now);
        for (long limit = copies.Fuel + MaxFuel; copy.CanRun && copies.Fuel < limit; )
            copies.RunSlice(copy, copy.Now);
        _output = string.Concat(copy.TakeEffects().OfType<ProgramEffect.Print>().Select(print => print.Chunk.Text));
    }

    public List<string> Requests { get; } = [];

    /// <summary>The call's result, if it ends without waiting.</summary>
    public CallResult? Result { get; private set; }

    public void Requested(OutsideRequest request) => Requests.Add(request.ToText(_copy.Current));

    public void CallFinished(Call? call, CallResult result)
    {
        if (call is not null && _failure.Call is { } failed && FailedAttempt.IsSame(call, failed))
            Result = result;
    }

    public void TaskFailed(string function, CallResult result)
    {
        if (_failure.Call is null && function == _failure.Function)
            Result = result;
    }

    /// <summary>
    /// Returns the length of the whole lines with which the output repeats that of the failed attempt.
    /// </summary>
    public int CountRepeatedOutput(string printed)
    {
        string traceback = _failure.Result.Traceback;
        int end = traceback.Length == 0 ? -1 : printed.IndexOf(traceback, StringComparison.Ordinal);
        ReadOnlySpan<char> before = end < 0 ? printed : printed.AsSpan(0, end);
        return before[..before.CommonPrefixLength(_output)].LastIndexOf('\n') + 1;
    }
}
