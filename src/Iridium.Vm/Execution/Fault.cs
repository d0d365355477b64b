namespace Iridium.Vm.Execution;

/// <summary>
/// The reasons that a program can crash. The values are documented crash codes, which are stable and never reused.
/// </summary>
public enum Fault
{
    /// <summary>The program did not crash.</summary>
    None = 0,

    /// <summary>The image is invalid, for example because of a wrong magic number. No code was run.</summary>
    Image = 1,

    /// <summary>DIV or DIVU by zero.</summary>
    DivideByZero = 2,

    /// <summary>DIV of the smallest i32 by -1: the result does not fit.</summary>
    DivideOverflow = 3,

    /// <summary>A heap access that starts before or ends after the heap.</summary>
    HeapBounds = 4,

    /// <summary>A read-only access out of bounds, or a string without a NUL terminator.</summary>
    ReadOnlyBounds = 5,

    /// <summary>A push, call or ENTER beyond the stack's limit.</summary>
    StackOverflow = 6,

    /// <summary>A pop, return or slot access outside the used stack.</summary>
    StackUnderflow = 7,

    /// <summary>A jump, call or return to an address that is not an instruction.</summary>
    JumpTarget = 8,

    /// <summary>A register number over 31.</summary>
    Register = 9,

    /// <summary>ALOC of a negative number of bytes.</summary>
    NegativeAllocation = 10,

    /// <summary>ALOC beyond the heap's limit.</summary>
    HeapLimit = 11,

    /// <summary>The program exceeded its output limit.</summary>
    OutputLimit = 12,

    /// <summary>A value instruction that would take seconds.</summary>
    WorkLimit = 13,

    /// <summary>The host ended the program, because it had used up the fuel that the host allows.</summary>
    FuelLimit = 14,
}

/// <summary>Extension methods for <see cref="Fault"/>.</summary>
internal static class Faults
{
    /// <summary>Describes a fault for display.</summary>
    public static string ToText(this Fault fault) =>
        fault switch
        {
            Fault.None => "no fault",
            Fault.Image => "not an Iridium image",
            Fault.DivideByZero => "division by zero",
            Fault.DivideOverflow => "the smallest number divided by -1 does not fit in 32 bits",
            Fault.HeapBounds => "heap access out of bounds",
            Fault.ReadOnlyBounds => "read-only data access out of bounds",
            Fault.StackOverflow => "stack overflow",
            Fault.StackUnderflow => "stack underflow",
            Fault.JumpTarget => "jump to an address that is not an instruction",
            Fault.Register => "register number over 31",
            Fault.NegativeAllocation => "allocation of a negative number of bytes",
            Fault.HeapLimit => "heap limit reached",
            Fault.OutputLimit => "output limit reached",
            Fault.WorkLimit => "one operation needs more fuel than its limit allows",
            Fault.FuelLimit => "fuel limit reached",
            _ => throw new ArgumentOutOfRangeException(nameof(fault), fault, null),
        };
}
