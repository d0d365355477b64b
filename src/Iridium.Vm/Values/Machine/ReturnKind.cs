using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>What happens with the result of a call.</summary>
internal enum ReturnKind : byte
{
    /// <summary>It goes to register a of the instruction that called.</summary>
    Store,

    /// <summary>Nothing: the instruction wants only that it was called, as with <c>__setitem__</c>.</summary>
    Discard,

    /// <summary><c>__init__</c>: it must be None; the new object is in its register already.</summary>
    Construct,

    /// <summary>Anything, whose truth the instruction goes on with: a jump, <c>not</c>, <c>in</c>.</summary>
    Truth,

    /// <summary>What <c>__bool__</c> gave, for the same.</summary>
    Bool,

    /// <summary>What <c>__len__</c> gave, for the same: 0 is false.</summary>
    Length,

    /// <summary>An operator in place, as <c>__iadd__</c>: after NotImplemented the plain one is asked.</summary>
    InPlace,

    /// <summary>The left operand's operator: after NotImplemented the right operand is asked.</summary>
    Operator,

    /// <summary>The right operand's operator, the last to be asked.</summary>
    Reflected,

    /// <summary>The right operand's operator, asked first since its class derives from the left one's.</summary>
    ReflectedFirst,

    /// <summary>The left operand's operator, the last to be asked.</summary>
    OperatorLast,

    /// <summary>The next item of a loop, whose end a StopIteration is.</summary>
    Next,

    /// <summary>What <c>__iter__</c> gave: it must be an iterator.</summary>
    Iterator,

    /// <summary>A text that FORMAT wanted.</summary>
    String,

    /// <summary>A list whose items UNPACK spreads over registers.</summary>
    Unpack,

    /// <summary>A list or dict with what EXTEND or MERGE adds.</summary>
    Extend,

    /// <summary>The exception that RAISE made of a class.</summary>
    Raise,

    /// <summary>A module's statements are over, and the module is what was wanted.</summary>
    Module,

    /// <summary>A generator that was closed: another item is an error, its end is None.</summary>
    Close,

    /// <summary>An iterator that DELEGATE yields from.</summary>
    Delegate,

    /// <summary>The program, or a call from the host, is over.</summary>
    End,

    /// <summary>What the program says of the exception that ends it.</summary>
    Report,

    /// <summary>The text that a program ends itself with.</summary>
    Exit,
}

internal static unsafe class ReturnKinds
{
    /// <summary>Whether an instruction can wait for a result of that kind: a snapshot may say anything.</summary>
    public static bool MayFollow(this ReturnKind kind, Op* call)
    {
        if (kind is ReturnKind.End or ReturnKind.Report or ReturnKind.Exit) return call is not null;
        Opcode opcode = call is null ? default : call->Plain;
        return kind switch
        {
            ReturnKind.Store or ReturnKind.Construct or ReturnKind.Discard or ReturnKind.Close => opcode != default,
            ReturnKind.Truth or ReturnKind.Bool or ReturnKind.Length =>
                opcode is Opcode.Jumpf or Opcode.Jumpt or Opcode.Notv or >= Opcode.Eqv and <= Opcode.Notin,
            >= ReturnKind.InPlace and <= ReturnKind.OperatorLast => opcode is >= Opcode.Addv and <= Opcode.Addiv or >= Opcode.Eqv and <= Opcode.Ge,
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
