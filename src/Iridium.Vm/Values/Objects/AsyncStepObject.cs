using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// The awaitable returned by <c>__anext__()</c> and related methods, and by a coroutine's <c>__await__()</c>. Awaiting
/// it runs an asynchronous generator until it yields, and passes the generator's own awaits through.
/// </summary>
internal sealed class AsyncStepObject(GeneratorObject generator, Value sent, ExceptionObject? exception)
    : LibraryObject(Type)
{
    private GeneratorObject? _generator = generator;
    private Value _sent = sent;
    private ExceptionObject? _exception = exception;

    public static ClassObject Type { get; } =
        new("async_generator_asend", "types", Classes.Object, () => new AsyncStepObject(null!, default, null));

    public static MemberTable Members { get; } =
        new()
        {
            { "__await__", "self, /", static (ref call) => call[0] },
            { "__iter__", "self, /", static (ref call) => call[0] },
            { "__next__", "self, /", static (ref call) => Resume(ref call, Value.None) },
            { "send", "self, value, /", static (ref call) => Resume(ref call, call[1]) },
            { "throw", "self, type, value=None, traceback=None, /", Throw },
            {
                "close",
                "self, /",
                static (ref call) =>
                    Self(ref call).Generator is { IsCoroutine: true } coroutine
                        ? call.Call(call.Machine.Members.FindMember(coroutine, "close"), coroutine)
                        : Value.None
            },
        };

    public GeneratorObject Generator => _generator!;

    /// <summary>
    /// Whether the first resumption has completed, so that the step only passes values and exceptions on.
    /// </summary>
    public bool IsInFlight => !_sent.IsBound;

    /// <summary>
    /// Returns the value to send or the exception to raise on the first resumption. Later values come from the awaiter.
    /// </summary>
    public (Value Sent, ExceptionObject? Exception) TakeFirst(Value sent)
    {
        if (_sent.IsBound && IsAwaiting)
        {
            string method =
                _exception is null ? "anext"
                : _exception.Class.Name == "GeneratorExit" ? "aclose"
                : "athrow";
            throw new ProgramError(ErrorKind.RuntimeError, $"{method}(): asynchronous generator is already running");
        }
        (Value Sent, ExceptionObject? Exception) first = _sent.IsBound
            ? (sent.IsNone ? _sent : sent, _exception)
            : (sent, null);
        _sent = default;
        _exception = null;
        return first;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _generator);
        fields.Visit(ref _sent);
        fields.Visit(ref _exception);
    }

    /// <summary>Whether the generator is suspended at an <c>await</c>, in the middle of a step.</summary>
    private unsafe bool IsAwaiting =>
        Generator is { HasStarted: true, IsCompleted: false, IsRunning: false }
        && Generator.Position->Plain == Opcode.Delegate;

    private static AsyncStepObject Self(ref NativeCall call) => call.Object<AsyncStepObject>(0);

    private static Value Throw(ref NativeCall call)
    {
        Self(ref call).TakeFirst(Value.None);
        return call.Machine.Continuation.ResumeWith(
            Self(ref call).Generator,
            Value.None,
            GeneratorMembers.ToRaise(ref call)
        );
    }

    private static Value Resume(ref NativeCall call, Value sent)
    {
        (Value first, ExceptionObject? exception) = Self(ref call).TakeFirst(sent);
        return call.Machine.Continuation.ResumeWith(Self(ref call).Generator, first, exception);
    }
}
