using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Answers what one program asks of its host: its functions, and other programs.</summary>
/// <param name="machine">Pays for what comes back.</param>
/// <param name="functions">Null if the host has none.</param>
/// <param name="programs">Null if there are no others.</param>
/// <param name="findClass">Gives the program's class of a name, null if it has none.</param>
/// <param name="program">Names it in the keys of its calls.</param>
internal sealed class HostCalls(
    Machine machine, HostFunctions? functions, IPrograms? programs, Func<string, ClassObject?> findClass, Guid program)
{
    private (ExceptionObject Seen, Exception Cause)? _lastFailure;

    /// <summary>Calls that were answered so far: one that was not is made again under the same number.</summary>
    public long Count { get; set; }

    /// <param name="request">A <see cref="HostRequestKind.Function"/>.</param>
    /// <param name="cancellationToken">When the program does not wait any more.</param>
    public Task<object?> Begin(HostRequest request, CancellationToken cancellationToken)
    {
        if (SleepOf(request) is { } time) return Sleep(time, TimeProvider.System, cancellationToken);
        string name = request.Call![0].String!;
        ReadOnlySpan<Value> given = ((TupleObject)request.Call[1].Ref!).Items;
        try
        {
            if (name.StartsWith(ProgramsModule.Prefix, StringComparison.Ordinal))
                return Begin(name[ProgramsModule.Prefix.Length..], given, cancellationToken);
            HostObject? target = HostMethod.TargetOf(request);
            Host.HostFunction function = (target is null ? functions?.Function(name) : functions?.Method(target, name))
                ?? throw new HostException($"this host has no function {name}()");
            if (target is not null) given = function.Arrange((TupleObject)given[0].Ref!, (DictObject)given[1].Ref!);
            object?[] arguments = function.Convert(functions!.Writer, given);
            var key = new IdempotencyKey(program, Count + 1) { Tenant = programs?.Group ?? "" };
            // Among other programs the thread is theirs as well.
            return functions.Call(function, arguments, key, mayBlock: programs is null, cancellationToken);
        }
        catch (Exception wrong) when (wrong is ProgramError or HostException)
        {
            return Task.FromException<object?>(wrong);
        }
        // An image may ask in a way that no compiler does, and an object may not be made of its fields.
        catch (Exception wrong)
        {
            return Task.FromException<object?>(new HostException($"{name}() cannot be called so", wrong));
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
    private static TimeSpan TimeOf(Value seconds) =>
        seconds.Float > 0 ? TimeSpan.FromSeconds(Math.Min(seconds.Float, 1e10)) : TimeSpan.Zero;

    /// <summary>A function of the module <c>iridium</c>.</summary>
    private Task<object?> Begin(string function, ReadOnlySpan<Value> given, CancellationToken cancellationToken)
    {
        // Compiled elsewhere, for a host that lets it.
        if (functions is { AllowsPrograms: false }) throw new HostException($"{function}(): this host does not allow programs to call each other");
        if (programs is null) throw new HostException($"{function}() needs a node that runs programs, and this one runs alone");
        switch (function)
        {
            case "me": return Task.FromResult<object?>(programs.Me);
            case "start": return Of(programs.Start(given[0].String!, given[1].String!, given[2].String!, given[3].Bits != 0, Count + 1));
            case "find": return Of(programs.Find(given[0].String!));
            case "call": return Of(programs.Call(given[0].String!, given[1].String!, BytesOf(given[2]), Count + 1));
            case "end": return OfNothing(programs.End(given[0].String!));
            case "send":
                return OfNothing(programs.Send(
                    given[1].String, given[2].String!, BytesOf(given[3]), TimeOf(given[4]), Count + 1, cancellationToken));
            case "watch":
                return OfNothing(programs.Watch(given[0].String!, given[1].String, given[2].String!, BytesOf(given[3]), Count + 1));
            default: throw new HostException($"this host has no function iridium.{function}()");
        }

        static byte[] BytesOf(Value arguments) => DataWriter.ToBytes(arguments, IPrograms.CallBytes);

        async Task<object?> Of<T>(Task<T> task) => await task.WaitAsync(cancellationToken).ConfigureAwait(false);

        async Task<object?> OfNothing(Task task)
        {
            await task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }
    }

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
                ProgramAddress program => new ProgramObject(program.Name),
                CallData data => DataReader.ToValue(meter, data.Bytes, findClass),
                _ => (functions?.Reader ?? ValueReader.For(Naming.Default)).Read(meter, result),
            });
        }
        catch (ProgramError wrong)
        {
            return new HostReply.Failure(wrong.Raised);
        }
        catch (RaisedException raised)
        {
            return new HostReply.Failure(new ExceptionObject(ClassOf(raised.Type), raised.Message));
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

    /// <summary>What a call has brought, to be stored.</summary>
    /// <remarks>The program does not pay for this copy: who replays the answer makes none.</remarks>
    public HostResultData DataFrom(Task<object?> call) => call is { IsCompletedSuccessfully: true, Result: CallData data }
        ? new HostResultData(data.Bytes, "", "") : DataOf(ReplyFrom(call, new Meter(machine.Limits.HeapBytes, seed: 0)));

    public static HostResultData DataOf(HostReply reply)
    {
        if (reply is HostReply.Failure { Exception: var raised })
            return new HostResultData(null, raised.Class.Name, raised.Arguments.Count > 0 ? raised.Arguments[0].String ?? "" : "");
        try
        {
            return new HostResultData(DataWriter.ToBytes(((HostReply.Result)reply).Value), "", "");
        }
        catch (ProgramError wrong)
        {
            return new HostResultData(null, ProgramsModule.HostError.Name, wrong.Message);
        }
    }

    /// <summary>The reply that was stored.</summary>
    public HostReply ReplyFrom(HostResultData data) => ReplyFrom(data.Value is { } value
        ? Task.FromResult<object?>(new CallData(value)) : Task.FromException<object?>(new RaisedException(data.Type, data.Message)));

    /// <summary>What happened in C#, if that is what the program was ended by.</summary>
    public Exception? CauseOf(ExceptionObject uncaught) => _lastFailure is var (seen, cause) && seen == uncaught ? cause : null;

    /// <summary>An exception of another program that has no class here is a HostError.</summary>
    private ClassObject ClassOf(string name)
    {
        ClassObject? type = name == ProgramsModule.HostError.Name ? ProgramsModule.HostError : name == ProgramsModule.Ended.Name ? ProgramsModule.Ended : Classes.ByName.GetValueOrDefault(name) ?? findClass(name);
        return type is not null && type.IsSubclassOf(Classes.Of(ErrorKind.Exception)) ? type : ProgramsModule.HostError;
    }
}
