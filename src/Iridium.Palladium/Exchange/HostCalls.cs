using System.Runtime.CompilerServices;
using System.Text.Json;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Performs one program's calls of host functions, and converts their outcomes to replies.</summary>
/// <param name="machine">Pays for the results.</param>
/// <param name="functions">Null if the host has none.</param>
/// <param name="findClass">Returns the program's class of a name, or null if it has none.</param>
internal sealed class HostCalls(PythonMachine machine, HostFunctions? functions, Func<string, ClassObject?> findClass)
{
    /// <summary>Bounds the memory of a failure, which holds the name until the program claims it.</summary>
    private const int MaxNameLength = 2000;

    /// <summary>
    /// The reference is weak, because the program can attach any amount of uncounted memory to the exception.
    /// </summary>
    private (WeakReference Seen, Exception Cause)? _lastFailure;

    /// <summary>Identifies a program that runs alone in its idempotency keys.</summary>
    public Guid Program { get; set; } = Guid.NewGuid();

    /// <summary>The calls that have completed. One that has not is made again under the same number.</summary>
    public long Count { get; set; }

    /// <summary>Starts a call for a program that runs alone. The function may block the calling thread.</summary>
    /// <param name="request">A <see cref="HostRequestKind.Function"/>.</param>
    /// <param name="clock">Times a sleep, and the delay before a retry.</param>
    /// <param name="cancellationToken">Signals that the program no longer waits.</param>
    public Task<object?> Begin(HostRequest request, TimeProvider clock, CancellationToken cancellationToken)
    {
        if (SleepOf(request) is { } time)
            return Sleep(time, clock, cancellationToken);
        string name = request.Call![0].String ?? "";
        HostObject? target = HostMethod.TargetOf(request);
        // A script without a host cannot start a host call either, and its error names what it tried to call.
        if (name.StartsWith(TasksModule.Prefix, StringComparison.Ordinal))
            name = request.Call![1].Ref is TupleObject { Items: [{ String: { } function }, _] }
                ? function
                : $"{ProgramsModule.Prefix}call";
        return Retry(Prepare(functions, name, Given, NextContext(), mayBlock: true), clock, cancellationToken);

        GivenArguments Given() =>
            new((TupleObject)request.Call![1].Ref!, target is null, target, SignatureOf(name, target));
    }

    /// <summary>Starts a host function on another thread, for a task of a program that runs alone.</summary>
    public Task<object?> Begin(LoopRequest.StartFunction call, TimeProvider clock, CancellationToken cancellationToken)
    {
        var given = new GivenArguments(call.Arguments, IsArranged: false, Target: null, call.Signature);
        var prepared = Prepare(functions, call.Name, () => given, NextContext(), mayBlock: false);
        return Retry(prepared, clock, cancellationToken);
    }

    /// <summary>Describes a call for a runtime that hosts the program among others.</summary>
    public HostCallRequest Read(HostRequest request, int maxBytes)
    {
        if (SleepOf(request) is { } time)
            return new HostCallRequest.Sleep(time);
        if (ReadLoopRequest(request, maxBytes) is { } ofLoop)
            return ofLoop;
        return Match(request, ProgramsModule.Prefix) is var (function, given)
            ? HostCallRequest.Read(function, given, maxBytes)
            : Describe(Shorten(request.Call![0].String ?? ""), request, maxBytes);
    }

    /// <summary>Returns the rest of a request's name and its arguments; null if the name lacks a prefix.</summary>
    private static (string, TupleObject)? Match(HostRequest request, string prefix) =>
        request.Call!.Items is [{ String: { } name }, { Ref: TupleObject given }, ..]
        && name.StartsWith(prefix, StringComparison.Ordinal)
            ? (name[prefix.Length..], given)
            : null;

    /// <param name="maxBytes">
    /// The limit for the arguments of a call to another program; null if the host has no others.
    /// </param>
    /// <returns>Null if the request is not the event loop's.</returns>
    public HostCallRequest? ReadLoopRequest(HostRequest request, int? maxBytes)
    {
        if (Match(request, TasksModule.Prefix) is not var (function, given))
            return null;
        HostCallRequest read = LoopRequest.Read(function, given, maxBytes, (error, messages, hasCaller) =>
            new PythonTraceback(machine.Values, error, messages, hasFrames: false).Describe(CauseOf(error), hasCaller)
        );
        if (read is LoopRequest.StartFunction { Signature: null } start)
            return start with { Signature = SignatureOf(start.Name, null) };
        return read;
    }

    /// <summary>
    /// Calls a host function for a program that may be in another process. The request is not trusted.
    /// </summary>
    /// <param name="heapBytes">The program's memory limit, which the result cannot exceed.</param>
    public static async Task<HostResultData> CallAsync(
        HostFunctions functions,
        HostCallRequest.HostFunction request,
        HostCallContext context,
        int heapBytes,
        CancellationToken cancellationToken
    )
    {
        var start = context.Charge(() =>
            Prepare(functions, request.Name, () => Decode(request), context, mayBlock: false)
        );
        Task<object?> call = start(cancellationToken);
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The program's fuel pays when it receives the result, which a replay does too, and not for this copy.
        if (call is { IsCompletedSuccessfully: true, Result: CallData data })
            return new HostResultData(data.Bytes, "", "");
        HostResultData converted = context.Charge(() => DataOf(call, functions, heapBytes));
        if (call is { IsCompletedSuccessfully: true, Result: IRetriedResult result })
            return converted with { Retry = result.Retry };
        var failure = call.Exception?.InnerException as HostException;
        return converted with { Retry = failure?.Retry, WasRefused = failure is { WasRefused: true } };
    }

    /// <summary>Converts the result of a callback as if the function had returned it.</summary>
    /// <param name="name">The function's qualified name. If there is no such function, any JSON is accepted.</param>
    /// <param name="heapBytes">The program's memory limit, which the result cannot exceed.</param>
    /// <param name="signature">That of the call; null to give the result today's names.</param>
    public static HostResultData ResultOfJson(
        HostFunctions functions,
        string name,
        byte[] json,
        int heapBytes,
        string? signature = null
    )
    {
        Type? declared = functions.Function(name)?.Result;
        Type type = declared is null || declared == typeof(void) ? typeof(object) : declared;
        string expected = $"the result of {name}() must be {PythonTypes.Of(type)}";
        object? result;
        try
        {
            result = functions.JsonConverter.Convert(JsonElement.Parse(json), type, out Mismatch? mismatch);
            if (mismatch is not null)
                return HostResultData.HostError($"{expected}: {mismatch.Describe("result")}");
        }
        catch (Exception unreadable) when (unreadable is not OutOfMemoryException)
        {
            return HostResultData.HostError(expected);
        }
        if (signature is not null)
            result = new ValueReader.Renamed(
                result,
                new ContractComparison(signature, functions.ContractOf(name)).FormerNames
            );
        return DataOf(Task.FromResult(result), functions, heapBytes);
    }

    /// <summary>Converts a request's arguments, and calls nothing. The request is not trusted.</summary>
    /// <returns>The error that a call would raise for them; null if there is none.</returns>
    public static HostResultData? CheckArguments(HostFunctions functions, HostCallRequest.HostFunction request)
    {
        var context = new HostCallContext(new IdempotencyKey(Guid.Empty));
        var check = Prepare(functions, request.Name, () => Decode(request), context, mayBlock: false, isCheck: true);
        return check(CancellationToken.None) is { IsFaulted: true } failed
            ? DataOf(failed, functions, heapBytes: 0)
            : null;
    }

    /// <summary>Returns the context of the next call of a program that runs alone.</summary>
    private HostCallContext NextContext()
    {
        UInt128 first = Unsafe.BitCast<Guid, UInt128>(Program);
        var key = new IdempotencyKey(Unsafe.BitCast<UInt128, Guid>(unchecked(first + (ulong)Count)));
        return new HostCallContext(key) { CallNumber = Count + 1 };
    }

    /// <summary>A failure holds the name until the program claims it.</summary>
    private static string Shorten(string name) => Excerpt.Of(name, MaxNameLength, ellipsis: "");

    private HostCallRequest Describe(string name, HostRequest request, int maxBytes)
    {
        HostObject? target = HostMethod.TargetOf(request);
        Value arguments = request.Call![1];
        // A stub passes an ellipsis for an omitted argument, and that is not plain data.
        if (target is null && arguments.Ref is TupleObject given)
            arguments = new TupleObject(
                Array.ConvertAll(given.Items.ToArray(), item => item.Ref == SingletonObject.Ellipsis ? default : item)
            );
        try
        {
            return new HostCallRequest.HostFunction(name, DataWriter.ToBytes(arguments, maxBytes))
            {
                IsArranged = target is null,
                Signature = SignatureOf(name, target),
                Target = target is null ? null : DataWriter.ToBytes(target, maxBytes),
            };
        }
        catch (ProgramError unsendable)
        {
            var error = HostResultData.Of(unsendable.Raised);
            string function = name[(name.LastIndexOf('.') + 1)..];
            return new HostCallRequest.Invalid(error with { Message = $"{function}(): {error.Message}" });
        }
    }

    private string? SignatureOf(string name, HostObject? target) =>
        HostSignatures.OfRequest(
            machine.Values,
            target is null ? name : HostSignatures.NameOfMethod(target.Kind, name)
        );

    private static GivenArguments Decode(HostCallRequest.HostFunction request)
    {
        static object? Read(byte[] data) => DataReader.ToHostValue(data, isPublic: true).Ref;
        var arguments = (TupleObject)Read(request.Arguments)!;
        if (request.IsArranged)
            arguments = new TupleObject(
                Array.ConvertAll(arguments.Items.ToArray(), item => item.IsBound ? item : SingletonObject.Ellipsis)
            );
        var target = request.Target is null ? null : (HostObject?)Read(request.Target);
        // Without a signature, nobody knows what a position meant. Only Iridium's own functions never change theirs.
        bool isOwn = target is null && HostFunctions.IsHidden(request.Name.Split('.', 2)[0]);
        TupleObject positional = request.IsArranged ? arguments : (TupleObject)arguments[0].Ref!;
        if (request.Signature is null && positional.Count > 0 && !isOwn)
            throw new HostException(
                $"{Shorten(request.Name)}() was not called: this version has no record of its parameters. Import its "
                    + "host module or pass the arguments by keyword, and deploy again"
            );
        return new GivenArguments(arguments, request.IsArranged, target, request.Signature);
    }

    private static async Task<object?> Retry(
        Func<CancellationToken, Task<object?>> call,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await call(cancellationToken).ConfigureAwait(false);
            }
            catch (HostException failure) when (failure.Retry?.DelayAfter(attempt) is { } delay)
            {
                await Sleep(delay, clock, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Copies the arguments, so that the function can run while the program changes.</summary>
    private static Func<CancellationToken, Task<object?>> Prepare(
        HostFunctions? functions,
        string name,
        Func<GivenArguments> read,
        HostCallContext context,
        bool mayBlock,
        bool isCheck = false
    )
    {
        name = Shorten(name);
        try
        {
            if (name.StartsWith(ProgramsModule.Prefix, StringComparison.Ordinal))
            {
                string reason = functions is { AllowsPrograms: false }
                    ? ": this host does not allow programs to call each other"
                    : " needs a node that runs programs, and this one runs alone";
                throw new HostException($"{name[ProgramsModule.Prefix.Length..]}(){reason}");
            }
            (TupleObject values, bool isArranged, HostObject? target, string? signature) = read();
            HostFunction function = (target is null ? functions?.Function(name) : functions?.Method(target, name))
                ?? throw new HostException(DescribeMissing(name));
            HostBinding binding = function.Bind(signature, functions!.Writer);
            ReadOnlySpan<Value> given = isArranged
                ? binding.Arrange(values.Items, named: null)
                : binding.Arrange(((TupleObject)values[0].Ref!).Items, (DictObject)values[1].Ref!);
            object?[] arguments = function.Convert(functions.Writer, binding, given);
            if (isCheck)
                return _ => Task.FromResult<object?>(null);
            if (context.Ledger is not null)
            {
                Value[] passed = given.ToArray();
                context = context with { ReadArguments = () => function.Describe(functions.Writer, passed) };
            }
            if (!binding.RenamesResult)
                return token => functions.Call(function, arguments, context, mayBlock, token);
            return async token =>
                binding.Rename(
                    await functions.Call(function, arguments, context, mayBlock, token).ConfigureAwait(false)
                );
        }
        catch (Exception rejected) when (rejected is ProgramError or HostException)
        {
            return _ => Task.FromException<object?>(rejected);
        }
        // A hand-made image can ask in ways that the compiler never does, and an object may not be constructible from
        // its fields.
        catch (Exception malformed) when (malformed is not (OutOfMemoryException or HostFailureException))
        {
            return _ =>
                Task.FromException<object?>(
                    new HostException($"{name}() cannot be called with these arguments", malformed)
                );
        }
    }

    private static string DescribeMissing(string function) =>
        function == HttpLibrary.SendFunction ? HttpLibrary.NoNode : $"this host has no function {function}()";

    /// <summary>Returns the duration of a sleep request; null for any other request.</summary>
    public static TimeSpan? SleepOf(HostRequest request) =>
        request.Call?[0].String == TimeModule.SleepFunction && request.Call![1].Ref is TupleObject { Count: 1 } given
            ? TimeOf(given[0])
            : null;

    public static async Task<object?> Sleep(TimeSpan time, TimeProvider clock, CancellationToken cancellationToken)
    {
        (clock as VirtualEnvironment)?.Advance(time);
        if (clock is VirtualEnvironment)
            return null;
        // A timer takes 49 days at most, and may be early by a tick of its coarse clock.
        long began = clock.GetTimestamp();
        for (TimeSpan left = time; left > TimeSpan.Zero; left = time - clock.GetElapsedTime(began))
        {
            double milliseconds = Math.Min(Math.Ceiling(left.TotalMilliseconds), int.MaxValue);
            await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), clock, cancellationToken).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>
    /// Converts seconds to a duration of at most 300 years, so that adding it to a date cannot overflow.
    /// </summary>
    public static TimeSpan TimeOf(Value seconds) =>
        seconds.Float > 0 ? TimeSpan.FromSeconds(Math.Min(seconds.Float, 1e10)) : TimeSpan.Zero;

    /// <param name="call">A completed host call.</param>
    /// <exception cref="OperationCanceledException">The host call was canceled.</exception>
    public HostReply ReplyFrom(Task<object?> call)
    {
        Heap heap = machine.Values.Heap;
        // A snapshot does not hold what the requesting instruction left unpaid, so the price of the reply must not
        // depend on it.
        heap.Meter.BeginStep();
        HostReply reply = ReplyFrom(call, Read, out Exception? cause);
        if (cause is not null)
            _lastFailure = (new WeakReference(((FunctionReply.Failure)reply).Exception), cause);
        return reply;

        Value Read(object? result) =>
            result is CallData data
                ? DataReader.ToValue(heap, data.Bytes, findClass, machine.Values.Program)
                : (functions?.Reader ?? ValueReader.For(Naming.Default)).Read(heap, result);
    }

    /// <param name="cause">The .NET exception behind a failure of the function; otherwise null.</param>
    private static HostReply ReplyFrom(Task<object?> call, Func<object?, Value> read, out Exception? cause)
    {
        cause = null;
        try
        {
            return new FunctionReply.Result(read(call.GetAwaiter().GetResult()));
        }
        catch (ProgramError wrong)
        {
            return new FunctionReply.Failure(wrong.Raised);
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is not null)
        {
            return new FunctionReply.Failure(ExceptionObject.OutOfMemory());
        }
        catch (Exception failure) when (failure is HostException or ArgumentException or InvalidDataException)
        {
            ClassObject type = (failure as HostException)?.Class ?? ProgramsModule.HostError;
            cause = failure.InnerException ?? failure;
            return new FunctionReply.Failure(new ExceptionObject(type, failure.Message));
        }
    }

    public static HostResultData DataOf(HostReply reply)
    {
        if (reply is FunctionReply.Failure { Exception: var raised })
            return HostResultData.Of(raised);
        try
        {
            return HostResultData.Of(((FunctionReply.Result)reply).Value);
        }
        catch (ProgramError wrong)
        {
            return HostResultData.HostError(wrong.Message);
        }
    }

    private static HostResultData DataOf(Task<object?> call, HostFunctions functions, int heapBytes) =>
        DataOf(ReplyFrom(call, result => functions.Reader.Read(new Heap(new Meter(heapBytes)), result), out _));

    /// <summary>Converts a stored outcome to a reply.</summary>
    public HostReply ReplyFrom(HostResultData data)
    {
        if (data.Value is { } value)
            return ReplyFrom(Task.FromResult<object?>(new CallData(value)));
        if (data.Type == HostResultData.Cancelled.Type)
            return new FunctionReply.Failure(new ExceptionObject(TasksModule.CancelledError));
        ExceptionObject raised = CopyOfRemote(data) ?? new ExceptionObject(ClassOf(data.Type), data.Message);
        if (data.Step != Guid.Empty)
            FailureParts.Mark(raised, data.Step, machine.Values.Heap.Seed);
        return new FunctionReply.Failure(raised);
    }

    /// <returns>Null if the outcome has no exception of another program, or one that is corrupt.</returns>
    private ExceptionObject? CopyOfRemote(HostResultData data)
    {
        if (data.Exception is not { Length: > 0 } bytes)
            return null;
        machine.Values.Meter.BeginStep();
        try
        {
            return new ExceptionReader(machine.Values, findClass, data.Origin).Read(bytes);
        }
        catch (InvalidDataException)
        {
            return null;
        }
        catch (Exception exceeded) when (exceeded is ProgramError || Meter.FaultOf(exceeded) is not null)
        {
            return ExceptionObject.OutOfMemory();
        }
    }

    /// <summary>Returns the host function's .NET exception that caused an uncaught exception, if any.</summary>
    public Exception? CauseOf(ExceptionObject uncaught) =>
        _lastFailure is var (seen, cause) && seen.Target == uncaught ? cause : null;

    /// <summary>An exception of another program that has no class here is a HostError.</summary>
    private ClassObject ClassOf(string name)
    {
        ClassObject? type =
            ProgramsModule.Module.Members.Members.GetValueOrDefault(name).Ref as ClassObject
            ?? Classes.ByName.GetValueOrDefault(name)
            ?? findClass(name);
        return type is not null && type.IsSubclassOf(Classes.Of(ErrorKind.Exception)) ? type : ProgramsModule.HostError;
    }

    /// <param name="IsArranged">
    /// Whether a stub has put all arguments in their positions. Otherwise they are a tuple and a dict.
    /// </param>
    /// <param name="Target">The object whose method is called; null for a function.</param>
    /// <param name="Signature">Null for the parameters that the function has now.</param>
    private readonly record struct GivenArguments(
        TupleObject Values,
        bool IsArranged,
        HostObject? Target,
        string? Signature
    );
}
