using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Errors;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Compiles for a running program, at its expense. Results are cached, but a program pays the same whether or not they
/// are, because a replay must use the same fuel.
/// </summary>
internal static class RuntimeCompiler
{
    /// <summary>A step takes up to about a microsecond.</summary>
    private const int FuelPerStep = 20;

    /// <summary>The most that one source may take, which is within the default fuel of one instruction.</summary>
    private const long MaxSteps = 2_000_000;

    /// <summary>
    /// The syntax tree is garbage after the instruction, but must be in proportion to the memory limit.
    /// </summary>
    private const int LimitBytesPerStep = 16;

    /// <summary>The cache of an image holds this many sources of at most this length.</summary>
    private const int MaxCachedSources = 256,
        MaxCachedLength = 16 << 10;

    private static readonly ConcurrentDictionary<string, CompiledUnit> LibraryModules = [];

    private static readonly ConditionalWeakTable<ProgramFiles, ConcurrentDictionary<string, CompiledUnit>> Modules = [];

    private static readonly ConditionalWeakTable<
        ProgramCode,
        ConcurrentDictionary<(string Text, string File, CodeMode Mode), CompiledUnit>
    > Sources = [];

    /// <summary>Implements <c>ast.parse</c>.</summary>
    /// <returns>See <see cref="SyntaxExport"/>.</returns>
    /// <exception cref="ProgramError">The source has an error, or is too large.</exception>
    public static ListObject Parse(ValueMachine machine, string text, string file)
    {
        (Syntax.Module tree, ErrorList errors) = Meter(machine, budget =>
        {
            var found = new ErrorList(budget.Admit(text, file));
            return ((Syntax.Parser.Parse(found), found), budget.Steps);
        });
        return errors.Count == 0
            ? new SyntaxExport(errors.Source, machine.Heap).Export(tree)
            : throw ToException(machine, errors.First);
    }

    /// <inheritdoc cref="ILibrary.CompileModule"/>
    public static byte[] CompileModule(ValueMachine machine, string name)
    {
        ProgramFiles files = machine.Program.Files;
        if (ModuleFiles.KindOf(files, name).HasFlag(ModuleKind.Library))
            return Charge(machine, _ => LibraryModules.GetOrAdd(name, UnitCompiler.CompileLibraryModule));
        return Charge(machine, budget =>
        {
            budget.RequireRoomForBytes(ModuleFiles.LengthOf(files, name), name);
            return Modules.GetOrCreateValue(files).GetOrAdd(name, _ => UnitCompiler.CompileModule(files, name, budget));
        });
    }

    /// <summary>Implements <c>compile</c>.</summary>
    /// <returns>The image of a <see cref="CodeUnit"/>.</returns>
    /// <exception cref="ProgramError">The source has an error, or is too large.</exception>
    public static byte[] CompileCode(ValueMachine machine, string text, string file, CodeMode mode)
    {
        if (text.Length > MaxCachedLength)
            return Charge(machine, budget => UnitCompiler.CompileCode(text, file, mode, budget));
        var cache = Sources.GetOrCreateValue(machine.Program.Base);
        return Charge(machine, budget => cache.GetOrAdd((text, file, mode), _ =>
            {
                if (cache.Count >= MaxCachedSources)
                    cache.Clear();
                return UnitCompiler.CompileCode(text, file, mode, budget);
            }));
    }

    /// <summary>
    /// Runs a part of the compiler with the budget that the machine's limits allow, and charges for it.
    /// </summary>
    /// <param name="machine">The machine that pays.</param>
    /// <param name="run">Returns its result and the steps that it has taken, now or when the result was cached.</param>
    /// <exception cref="ProgramError">The budget is exceeded.</exception>
    private static T Meter<T>(ValueMachine machine, Func<CompileBudget, (T Result, long Steps)> run)
    {
        long allowed = Math.Min(
            MaxSteps,
            Math.Min(machine.Meter.Limit / LimitBytesPerStep, machine.Meter.MaxWork / FuelPerStep + 1)
        );
        T result = default!;
        long steps;
        try
        {
            (result, steps) = run(CompileBudget.ForRunningProgram(allowed));
        }
        catch (ProgramTooLargeException)
        {
            steps = allowed + 1;
        }
        machine.Meter.Work(FuelPerStep * (100 + Math.Min(steps, allowed)));
        return steps <= allowed ? result : throw ProgramErrors.Memory();
    }

    /// <summary>Converts an error of the compiler to the exception that CPython raises.</summary>
    private static ProgramError ToException(ValueMachine machine, SourceError error)
    {
        string text = error.LineText + "\n";
        machine.Meter.Take(ValueMachine.StringBytes(text.Length) + 1000);
        // The compiler's strings can be cached, and what a program shares must not depend on that.
        string message = new(error.Message);
        (long line, long column) = (error.Line, error.Column);
        var place = new TupleObject(new string(error.File), line, column, text, line, column + error.Length);
        ErrorKind kind = error.Kind switch
        {
            SourceErrorKind.IndentationError => ErrorKind.IndentationError,
            SourceErrorKind.TabError => ErrorKind.TabError,
            _ => ErrorKind.SyntaxError,
        };
        var exception = new ExceptionObject(Classes.Of(kind), message, place);
        ExceptionMembers.SetLocation(machine, exception, place);
        return new ProgramError(exception);
    }

    private static byte[] Charge(ValueMachine machine, Func<CompileBudget, CompiledUnit> compile)
    {
        CompiledUnit unit = Meter(machine, budget =>
        {
            CompiledUnit made = compile(budget);
            return (made, made.Steps);
        });
        return unit.Image ?? throw ToException(machine, unit.Error!);
    }
}
