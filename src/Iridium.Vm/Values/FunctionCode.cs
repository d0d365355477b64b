using System.Collections.Immutable;

namespace Iridium.Vm.Values;

/// <summary>Flags that determine how a function is called.</summary>
[Flags]
internal enum FunctionKind : byte
{
    Plain = 0,

    /// <summary>The function contains <c>yield</c>, so calling it creates a generator.</summary>
    Generator = 1,

    /// <summary>The function is <c>async</c>.</summary>
    Coroutine = 2,

    /// <summary>A class body. Its namespace is in register 0.</summary>
    ClassBody = 4,

    /// <summary>The top-level code of a module.</summary>
    Module = 8,
}

/// <summary>A function in an image. Each execution of its <c>def</c> creates a <see cref="FunctionObject"/>.</summary>
/// <remarks>
/// The register order is: positional parameters, <c>*args</c>, keyword-only parameters, <c>**kwargs</c>, captured
/// cells, then the compiler's variables and temporaries.
/// </remarks>
internal sealed record FunctionCode
{
    private static readonly byte[] NoPositions = [0];

    [Bounded("The lexer limits the length of a name.")]
    public required string Name { get; init; }

    /// <summary>
    /// The name including enclosing functions and classes, such as <c>Shop.total.&lt;locals&gt;.add</c>.
    /// </summary>
    [Bounded("The compiler shortens a long one.")]
    public required string QualifiedName { get; init; }

    /// <summary>The index of the module that defines the function.</summary>
    public required int Module { get; init; }

    public FunctionKind Kind { get; init; }

    /// <summary>The number of registers in a frame, at most 255.</summary>
    public required int Registers { get; init; }

    /// <summary>The parameter names in register order. <c>*args</c> and <c>**kwargs</c> have no stars.</summary>
    [Bounded("Each has one of at most 255 registers.")]
    public ImmutableArray<string> Parameters { get; init; } = [];

    /// <summary>The number of positional-only parameters, which precede <c>/</c>.</summary>
    public int PositionalOnly { get; init; }

    /// <summary>The number of parameters that can be passed by position.</summary>
    public int Positional { get; init; }

    public bool TakesRest { get; init; }

    public bool TakesKeywords { get; init; }

    /// <summary>The registers of the enclosing function that hold the cells that this function captures.</summary>
    [Bounded("Each has one of at most 255 registers.")]
    public ImmutableArray<byte> Captures { get; init; } = [];

    /// <summary>The name and register of each variable, for tracebacks and debuggers.</summary>
    public ImmutableArray<(string Name, byte Register)> Variables { get; init; } = [];

    /// <summary>The exception handlers, innermost first.</summary>
    public ImmutableArray<HandlerRange> Handlers { get; init; } = [];

    /// <summary>Source positions in instruction order. Each entry applies until the next one.</summary>
    public ImmutableArray<CodePosition> Positions
    {
        get => field.IsDefault ? field = new ImageReader(EncodedPositions).Positions() : field;
        init;
    }

    /// <summary>The <see cref="Positions"/> as an image has them. Few functions ever need theirs.</summary>
    public byte[] EncodedPositions { private get; init; } = NoPositions;

    /// <summary>The index of the docstring constant, or -1.</summary>
    public int Documentation { get; init; } = -1;

    /// <summary>
    /// The index of a constant tuple of defaults, or -1. Used by prelude functions, which no FUNCTION instruction
    /// creates. The defaults of the last positional parameters come first, then one for each keyword-only parameter.
    /// </summary>
    public int Defaults { get; init; } = -1;

    /// <summary>The index in the image of the function's first instruction.</summary>
    public int Start { get; init; }

    /// <summary>The number of instructions.</summary>
    public int Length { get; init; }

    /// <summary>The function's own source if an upgrade retained it from an earlier version; otherwise null.</summary>
    public RetainedSource? Retained { get; init; }

    /// <summary>The unit that holds the function if it was compiled at run time; otherwise null.</summary>
    public CodeUnit? Unit { get; init; }

    /// <summary>Whether the function comes from <c>compile</c>, and so belongs to no module.</summary>
    public bool FindsGlobalsByName => Unit is { IsModule: false };

    /// <summary>Whether it is a module's top-level code.</summary>
    internal bool IsTopLevel => Kind == FunctionKind.Module;

    public bool IsGenerator => (Kind & FunctionKind.Generator) != 0;

    public bool IsCoroutine => (Kind & FunctionKind.Coroutine) != 0;
}

/// <summary>An exception handler and the instructions that it protects. Indexes are relative to the function.</summary>
/// <param name="First">The first protected instruction.</param>
/// <param name="End">The exclusive end of the protected range.</param>
/// <param name="Handler">The handler's first instruction.</param>
/// <param name="Register">The register that receives the exception.</param>
internal readonly record struct HandlerRange(int First, int End, int Handler, byte Register);

/// <summary>
/// The source range of an instruction. Lines and columns start at 1, and columns count UTF-16 code units.
/// </summary>
/// <param name="Instruction">The first instruction that the range applies to, relative to the function.</param>
/// <param name="Line">The line where the expression starts.</param>
/// <param name="Column">The column where the expression starts.</param>
/// <param name="EndLine">The line where the expression ends.</param>
/// <param name="EndColumn">The column after the expression's last character.</param>
internal readonly record struct CodePosition(int Instruction, int Line, int Column, int EndLine, int EndColumn);
