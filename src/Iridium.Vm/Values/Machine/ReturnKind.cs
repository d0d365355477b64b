using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>How the calling instruction consumes the result of a call.</summary>
internal enum ReturnKind : byte
{
    /// <summary>Store it in register a.</summary>
    Store,

    /// <summary>Discard it, as for <c>__setitem__</c>.</summary>
    Discard,

    /// <summary>The result of <c>__init__</c>, which must be None. The new object is already in its register.</summary>
    Construct,

    /// <summary>Use its truth value, as for a jump, <c>not</c> or <c>in</c>.</summary>
    Truth,

    /// <summary>The result of <c>__bool__</c>, used as a truth value.</summary>
    Bool,

    /// <summary>The result of <c>__len__</c>, used as a truth value.</summary>
    Length,

    /// <summary>
    /// The result of an in-place operator such as <c>__iadd__</c>. On NotImplemented, try the regular operator.
    /// </summary>
    InPlace,

    /// <summary>The result of the left operand's method. On NotImplemented, try the right operand.</summary>
    Operator,

    /// <summary>The result of the right operand's method, tried last.</summary>
    Reflected,

    /// <summary>
    /// The result of the right operand's method, tried first because its class derives from the left operand's.
    /// </summary>
    ReflectedFirst,

    /// <summary>The result of the left operand's method, tried last.</summary>
    OperatorLast,

    /// <summary>The next item of a loop. StopIteration ends the loop.</summary>
    Next,

    /// <summary>The result of <c>__iter__</c>, which must be an iterator.</summary>
    Iterator,

    /// <summary>The string for FORMAT.</summary>
    String,

    /// <summary>The list that UNPACK distributes over registers.</summary>
    Unpack,

    /// <summary>The list or dict that EXTEND or MERGE adds.</summary>
    Extend,

    /// <summary>The exception that RAISE instantiated from a class.</summary>
    Raise,

    /// <summary>A module's top-level code has completed, and the module is the result.</summary>
    Module,

    /// <summary>A generator is being closed. Yielding is an error, and completing gives None.</summary>
    Close,

    /// <summary>The iterator that DELEGATE yields from.</summary>
    Delegate,

    /// <summary>The program, or a call from the host, has completed.</summary>
    End,

    /// <summary>The program's description of its uncaught exception.</summary>
    Report,

    /// <summary>The message that the program exits with.</summary>
    Exit,
}

internal static unsafe class ReturnKinds
{
    /// <summary>
    /// Whether an instruction can wait for this kind of result. Used to validate untrusted snapshots.
    /// </summary>
    public static bool MayFollow(this ReturnKind kind, Op* call)
    {
        if (kind is ReturnKind.End or ReturnKind.Report or ReturnKind.Exit)
            return call is not null;
        Opcode opcode = call is null ? default : call->Plain;
        return kind switch
        {
            ReturnKind.Store or ReturnKind.Construct or ReturnKind.Discard or ReturnKind.Close => opcode != default,
            ReturnKind.Truth or ReturnKind.Bool or ReturnKind.Length => opcode
                is Opcode.Jumpf
                    or Opcode.Jumpt
                    or Opcode.Notv
                    or >= Opcode.Eqv
                    and <= Opcode.Notin,
            >= ReturnKind.InPlace and <= ReturnKind.OperatorLast => opcode
                is >= Opcode.Addv
                    and <= Opcode.Addiv
                    or >= Opcode.Eqv
                    and <= Opcode.Ge,
            ReturnKind.Next => opcode == Opcode.Next,
            ReturnKind.Iterator => opcode == Opcode.Iter,
            ReturnKind.String => opcode == Opcode.Format,
            ReturnKind.Unpack => opcode is Opcode.Unpack or Opcode.Unpackx,
            ReturnKind.Extend => opcode is Opcode.Extend or Opcode.Merge,
            ReturnKind.Raise => opcode == Opcode.Raise,
            ReturnKind.Module => opcode == Opcode.Import,
            ReturnKind.Delegate => opcode == Opcode.Delegate,
            _ => false,
        };
    }
}
