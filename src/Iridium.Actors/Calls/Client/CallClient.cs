using System.Diagnostics;
using Akka.Actor;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Actors;

/// <summary>
/// Calls functions of started programs from C#. Only so many calls to one program are under way at a time: whoever has
/// more waits here, in order, where it costs nobody else anything.
/// </summary>
/// <param name="host">Says how objects are named, and which have methods.</param>
internal sealed class CallClient(IActorRef node, HostFunctions? host = null, StartedHere? here = null)
{
    /// <summary>Far fewer than may wait for one program, so that a few such clients are not refused.</summary>
    private const int MostUnderWay = 256;

    /// <summary>The program itself says when the time of a call is over; so much later nobody does any more.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly ValueReader _reader = host?.Reader ?? ValueReader.For(Naming.Default);
    private readonly ValueWriter _writer = host?.Writer ?? new(Naming.Default);
    private readonly Dictionary<string, Lane> _lanes = [];

    /// <summary>The calls to one program.</summary>
    private sealed class Lane
    {
        public int UnderWay { get; set; }

        public Queue<Action>? Waiting { get; set; }
    }

    /// <exception cref="KeyNotFoundException">There is no such program.</exception>
    /// <exception cref="MissingFunctionException">It has no such function.</exception>
    /// <exception cref="UncaughtException">The function raised an exception.</exception>
    /// <exception cref="LimitException">It wanted too much, and was cut off.</exception>
    /// <exception cref="TimeoutException">There was no answer in time.</exception>
    /// <exception cref="ProgramEndedException">The program has ended, or was lost with its node.</exception>
    /// <exception cref="InvalidCastException">The result is no such object.</exception>
    /// <exception cref="ArgumentException">The arguments are too long for one message.</exception>
    public async Task<T> Call<T>(string program, string function, object?[] arguments, CallOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        byte[] data = ProgramCalls.Arguments(_reader, arguments, options.Named);
        if (data.Length + 3 * (function.Length + (options.Id?.Length ?? 0)) is > MessageLimits.CallBytes and var bytes)
            throw new ArgumentException($"The call takes {bytes} bytes, and {MessageLimits.CallBytes} are the most.");
        var call = new CallMessages.Call(program, options.Id is null ? 0 : 1, function, data, options.Timeout, [])
        {
            From = options.Id is null ? "" : $"id {options.Id}",
        };
        CallMessages.IAnswer answer;
        try
        {
            answer = await Enter(call).ConfigureAwait(false);
        }
        finally
        {
            Leave(program);
        }
        return answer is CallMessages.Returned returned
            ? _writer.Write<T>(DataReader.ToValue(Meter.Unlimited(), returned.Value))
            : throw ErrorOf((CallMessages.Failed)answer, function);
    }

    /// <summary>Makes a call, again and again while its program is busy, until its time is over.</summary>
    public static async Task<CallMessages.IAnswer> Ask(
        IActorRef node, CallMessages.Call call, StartedHere? here = null, CancellationToken cancelled = default)
    {
        (long began, TimeSpan timeout) = (Stopwatch.GetTimestamp(), call.Timeout);
        try
        {
            for (int pause = 1; call.Timeout > TimeSpan.Zero; pause = Math.Min(2 * pause, 100))
            {
                CallMessages.IAnswer answer = await (here?.TryAsk(call)?.WaitAsync(call.Timeout + Grace, cancelled)
                    ?? node.Ask<CallMessages.IAnswer>(call, call.Timeout + Grace, cancelled)).ConfigureAwait(false);
                if (answer is not CallMessages.Failed { Reason: CallFailure.Busy }) return answer;
                await Task.Delay(pause, cancelled).ConfigureAwait(false);
                call = call with { Timeout = timeout - Stopwatch.GetElapsedTime(began) };
            }
        }
        catch (Exception late) when (late is AskTimeoutException or TimeoutException)
        {
            // As if the program had said it.
        }
        return new CallMessages.Failed(
            call.Id, CallFailure.Timeout, $"{call.Program}.{call.Function}() had no answer in time");
    }

    private Task<CallMessages.IAnswer> Enter(CallMessages.Call call)
    {
        lock (_lanes)
        {
            if (!_lanes.TryGetValue(call.Program, out Lane? lane)) _lanes.Add(call.Program, lane = new Lane());
            if (lane.UnderWay == MostUnderWay) return Wait(lane, call);
            lane.UnderWay++;
        }
        return Ask(node, call, here);
    }

    private Task<CallMessages.IAnswer> Wait(Lane lane, CallMessages.Call call)
    {
        long began = Stopwatch.GetTimestamp();
        var turn = new TaskCompletionSource<Task<CallMessages.IAnswer>>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        (lane.Waiting ??= []).Enqueue(
            () => turn.SetResult(
                Ask(node, call with { Timeout = call.Timeout - Stopwatch.GetElapsedTime(began) }, here)));
        return Answer();

        async Task<CallMessages.IAnswer> Answer() =>
            await (await turn.Task.ConfigureAwait(false)).ConfigureAwait(false);
    }

    // The next is sent within the lock: so calls leave in the order in which they came.
    private void Leave(string program)
    {
        lock (_lanes)
        {
            Lane lane = _lanes[program];
            if (lane.Waiting is { Count: > 0 } waiting) waiting.Dequeue()();
            else if (--lane.UnderWay == 0) _lanes.Remove(program);
        }
    }

    private static Exception ErrorOf(CallMessages.Failed failed, string function) => failed.Reason switch
    {
        CallFailure.NoSuchProgram => new KeyNotFoundException(failed.Message),
        CallFailure.NoSuchFunction => new MissingFunctionException(function, failed.Message),
        CallFailure.Raised => new UncaughtException(failed.Type, failed.Message, failed.Traceback),
        CallFailure.Limit => new LimitException(failed.Type, failed.Message),
        CallFailure.Timeout => new TimeoutException(failed.Message),
        CallFailure.Ended => new ProgramEndedException(failed.Message),
        _ => new InvalidOperationException(failed.Message),
    };
}
