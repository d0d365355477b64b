using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The common Python exceptions, which native functions throw or, far more cheaply, return.</summary>
internal static class ProgramErrors
{
    extension(in NativeCall call)
    {
        /// <summary>Completes the call with a TypeError.</summary>
        public Value TypeError(ErrorText message) => call.Raise(ErrorKind.TypeError, message);

        /// <summary>Completes the call with a ValueError.</summary>
        public Value ValueError(ErrorText message) => call.Raise(ErrorKind.ValueError, message);
    }

    extension(Value value)
    {
        /// <summary>How an error message names the value's type.</summary>
        [Bounded("It is the name of a class.")]
        public string TypeName => Classes.Of(value).FullName;
    }

    public static ProgramError Memory() => new(ExceptionObject.OutOfMemory());

    public static ProgramError Type(ErrorText message) => new(ErrorKind.TypeError, message);

    /// <summary>
    /// A TypeError, unless the value is an argument with <c>__index__</c>: then the call is repeated with its result.
    /// </summary>
    public static ProgramError NotAnInteger(Value value, string? message = null) =>
        new(ErrorKind.TypeError, message ?? $"'{value.TypeName}' object cannot be interpreted as an integer")
        {
            NonInteger = value,
        };

    public static ProgramError Value(ErrorText message) => new(ErrorKind.ValueError, message);

    public static ProgramError Overflow(ErrorText message) => new(ErrorKind.OverflowError, message);

    /// <summary>
    /// The <c>__new__</c> of an exception type with a native <c>__init__</c>, which the machine would call only for a
    /// user-defined subclass.
    /// </summary>
    public static Value Construct(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        var error = new ExceptionObject(type) { Arguments = call.Object<TupleObject>(1) };
        if (!type.IsBuiltIn)
            return error;
        Value[] arguments = call.Meter.Concat<Value>([error], error.Arguments.Items);
        Value initializer = call.Machine.Members.FindMember(type, "__init__");
        return call.Machine.Continuation.CallWith(initializer, call.Object<DictObject>(2), arguments);
    }
}
