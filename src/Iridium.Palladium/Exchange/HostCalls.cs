using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Performs one program's calls of host functions, and converts their outcomes to replies.</summary>
/// <param name="machine">Pays for the results.</param>
/// <param name="functions">Null if the host has none.</param>
/// <param name="findClass">Returns the program's class of a name, or null if it has none.</param>
/// <param name="program">Identifies the program in idempotency keys.</param>
internal sealed class HostCalls(Machine machine, HostFunctions? functions, Func<string, ClassObject?> findClass, Guid program)
{
    private (ExceptionObject Seen, Exception Cause)? _lastFailure;

    /// <summary>The calls that have completed. One that has not is made again under the same number.</summary>
    public long Count { get; set; }

    /// <summary>Starts a call for a program that runs alone. The function may block the calling thread.</summary>
    /// <param name="request">A <see cref="HostRequestKind.Function"/>.</param>
    /// <param name="cancellationToken">Signals that the program no longer waits.</param>
    public Task<object?> Begin(HostRequest request, CancellationToken cancellationToken) =>
        SleepOf(request) is { } time ? Sleep(time, TimeProvider.System, cancellationToken) : Prepare(request, tenant: "", Count + 1, mayBlock: true)(cancellationToken);

    /// <summary>Describes a call for a runtime that hosts the program among others.</summary>
    public HostCallRequest Read(HostRequest request, string tenant, int maxBytes)
    {
        if (SleepOf(request) is { } time) return new HostCallRequest.Sleep(time);
        string name = request.Call![0].String ?? "";
        if (name.StartsWith(ProgramsModule.Prefix, StringComparison.Ordinal) && request.Call[1].Ref is TupleObject given)
            return HostCallRequest.Read(name[ProgramsModule.Prefix.Length..], given, maxBytes);
        (long number, int heapBytes) = (Count + 1, machine.Limits.HeapBytes);
        return new HostCallRequest.HostFunction(name, () =>
        {
            Func<CancellationToken, Task<object?>> prepared = Prepare(request, tenant, number, mayBlock: false);
            return async cancellationToken =>
            {
                Task<object?> call = prepared(cancellationToken);
                await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // The program pays when it receives the result, which a replay does too, and not for this copy.
                return call is { IsCompletedSuccessfully: true, Result: CallData data }
                    ? new HostResultData(data.Bytes, "", "") : DataOf(ReplyFrom(call, new Meter(heapBytes, seed: 0)));
            };
        });
    }

    /// <summary>Copies the arguments, so that the function can run while the program changes.</summary>
    private Func<CancellationToken, Task<object?>> Prepare(HostRequest request, string tenant, long number, bool mayBlock)
    {
        string name = request.Call![0].String ?? "";
        try
        {
            if (name.StartsWith(ProgramsModule.Prefix, StringComparison.Ordinal))
            {
                throw new HostException($"{name[ProgramsModule.Prefix.Length..]}()" + (functions is { AllowsPrograms: false }
                    ? ": this host does not allow programs to call each other" : " needs a node that runs programs, and this one runs alone"));
            }
            ReadOnlySpan<Value> given = ((TupleObject)request.Call[1].Ref!).Items;
            HostObject? target = HostMethod.TargetOf(request);
            Host.HostFunction function = (target is null ? functions?.Function(name) : functions?.Method(target, name))
                ?? throw new HostException($"this host has no function {name}()");
            if (target is not null) given = function.Arrange((TupleObject)given[0].Ref!, (DictObject)given[1].Ref!);
            object?[] arguments = function.Convert(functions!.Writer, given);
            var key = new IdempotencyKey(program, number) { Tenant = tenant };
            return cancellationToken => functions.Call(function, arguments, key, mayBlock, cancellationToken);
        }
        catch (Exception rejected) when (rejected is ProgramError or HostException)
        {
            return _ => Task.FromException<object?>(rejected);
        }
        // A hand-made image can ask in ways that the compiler never does, and an object may not be constructible from its fields.
        catch (Exception malformed) when (malformed is not (OutOfMemoryException or HostFailureException))
        {
            return _ => Task.FromException<object?>(new HostException($"{name}() cannot be called with these arguments", malformed));
        }
    }

    /// <summary>How long a program wants to sleep; null if it wants something else.</summary>
    public static TimeSpan? SleepOf(HostRequest request) =>
        request.Call?[0].String == TimeModule.SleepFunction && request.Call[1].Ref is TupleObject { Count: 1 } given
            ? TimeOf(given[0]) : null;

    public static async Task<object?> Sleep(TimeSpan time, TimeProvider clock, CancellationToken cancellationToken)
    {
        // A timer takes 49 days at most, and may be early by a tick of its coarse clock.
        long began = clock.GetTimestamp();
        for (TimeSpan left = time; left > TimeSpan.Zero; left = time - clock.GetElapsedTime(began))
        {
            double milliseconds = Math.Min(Math.Ceiling(left.TotalMilliseconds), int.MaxValue);
            await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), clock, cancellationToken).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>Three hundred years are as good as more, and still a date.</summary>
    public static TimeSpan TimeOf(Value seconds) =>
        seconds.Float > 0 ? TimeSpan.FromSeconds(Math.Min(seconds.Float, 1e10)) : TimeSpan.Zero;

    /// <param name="call">It is over.</param>
    /// <exception cref="OperationCanceledException">The program was not to wait for it.</exception>
    public HostReply ReplyFrom(Task<object?> call) => ReplyFrom(call, machine.Values!.Meter);

    private HostReply ReplyFrom(Task<object?> call, Meter meter)
    {
        try
        {
            object? result = call.GetAwaiter().GetResult();
            return new HostReply.Result(result switch
            {
                CallData data => DataReader.ToValue(meter, data.Bytes, findClass),
                _ => (functions?.Reader ?? ValueReader.For(Naming.Default)).Read(meter, result),
            });
        }
        catch (ProgramError wrong)
        {
            return new HostReply.Failure(wrong.Raised);
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is not null)
        {
            return new HostReply.Failure(ExceptionObject.OutOfMemory());
        }
        catch (Exception failure) when (failure is HostException or ArgumentException or InvalidDataException)
        {
            var seen = new ExceptionObject(ProgramsModule.HostError, failure.Message);
            _lastFailure = (seen, failure.InnerException ?? failure);
            return new HostReply.Failure(seen);
        }
    }

    public static HostResultData DataOf(HostReply reply)
    {
        if (reply is HostReply.Failure { Exception: var raised }) return HostResultData.Of(raised);
        try
        {
            return HostResultData.Of(((HostReply.Result)reply).Value);
        }
        catch (ProgramError wrong)
        {
            return new HostResultData(null, ProgramsModule.HostError.Name, wrong.Message);
        }
    }

    /// <summary>The reply that was stored.</summary>
    public HostReply ReplyFrom(HostResultData data) => data.Value is { } value
        ? ReplyFrom(Task.FromResult<object?>(new CallData(value))) : new HostReply.Failure(new ExceptionObject(ClassOf(data.Type), data.Message));

    /// <summary>What happened in C#, if that is what the program was ended by.</summary>
    public Exception? CauseOf(ExceptionObject uncaught) => _lastFailure is var (seen, cause) && seen == uncaught ? cause : null;

    /// <summary>An exception of another program that has no class here is a HostError.</summary>
    private ClassObject ClassOf(string name)
    {
        ClassObject? type = name == ProgramsModule.HostError.Name ? ProgramsModule.HostError : name == ProgramsModule.Ended.Name ? ProgramsModule.Ended : Classes.ByName.GetValueOrDefault(name) ?? findClass(name);
        return type is not null && type.IsSubclassOf(Classes.Of(ErrorKind.Exception)) ? type : ProgramsModule.HostError;
    }
}
