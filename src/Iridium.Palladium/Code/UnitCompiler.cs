using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>The third argument of <c>compile</c>.</summary>
internal enum CodeMode
{
    Exec,

    /// <summary>One expression, whose value the code returns.</summary>
    Eval,

    /// <summary>Statements that print the values of their expressions, as at a prompt.</summary>
    Single,
}

/// <summary>The result of compiling one source at run time.</summary>
/// <param name="Image">The image of a <see cref="CodeUnit"/>; null if there is an error.</param>
/// <param name="Error">The first error.</param>
/// <param name="Steps">The work that it took; see <see cref="CompileBudget"/>.</param>
internal sealed record CompiledUnit(byte[]? Image, SourceError? Error, long Steps);

/// <summary>
/// Compiles one source by itself, for a program that is running. The result depends on nothing but the arguments, so it
/// can be cached and is the same in a replay.
/// </summary>
internal static class UnitCompiler
{
    /// <summary>Compiles a module of a program's files.</summary>
    /// <exception cref="ProgramTooLargeException">The budget is exceeded.</exception>
    public static CompiledUnit CompileModule(ProgramFiles files, string name, CompileBudget budget)
    {
        PythonModule source = ModuleFiles.Find(files, name) ?? new PythonModule("", name, isPackage: true);
        SourceModule module = SourceModule.Read(name, budget.Admit(source.Text, source.File), source.IsPackage);
        return Write(module, budget, module.Tree.Body);
    }

    /// <summary>Compiles all of a library module. Its syntax tree is shared, so its steps are estimated.</summary>
    public static CompiledUnit CompileLibraryModule(string name)
    {
        SourceModule module = LibrarySources.Find(name)!;
        return Write(module, budget: null, module.Tree.Body) with { Steps = module.Errors.Source.Text.Length / 2 };
    }

    /// <summary>Compiles code whose variables are in namespaces that it receives when it runs.</summary>
    /// <param name="file">Its name in tracebacks.</param>
    /// <param name="mode">What the source must be.</param>
    /// <param name="budget">The limit of the work.</param>
    /// <exception cref="ProgramTooLargeException">The budget is exceeded.</exception>
    public static CompiledUnit CompileCode(string text, string file, CodeMode mode, CompileBudget budget)
    {
        SourceModule module = SourceModule.ReadCode(budget.Admit(text, file));
        ImmutableArray<Statement> body = module.Tree.Body;
        if (mode == CodeMode.Eval && body is [Statement.Evaluation expression])
            body = [new Statement.Return(expression.Value, expression.Span)];
        else if (mode == CodeMode.Eval && module.Errors.Count == 0)
            module.Errors.Add(body.LastOrDefault()?.Span ?? default, ErrorMessages.InvalidSyntax);
        return Write(module, budget, body, showsValues: mode == CodeMode.Single);
    }

    private static CompiledUnit Write(
        SourceModule module,
        CompileBudget? budget,
        ImmutableArray<Statement> body,
        bool showsValues = false
    )
    {
        var image = new ImageBuilder();
        int main = 0;
        if (module.Errors.Count == 0)
        {
            var context = new ModuleContext(image, 0, module, LibrarySources.PublicNames)
            {
                AccumulatesGlobals = !module.Names.FindsGlobalsByName,
                ShowsValues = showsValues,
                IsInternal = name => LibrarySources.IsInternal(name, LibrarySources.Find),
                Placeholders = module.IsLibrary || module.Names.FindsGlobalsByName ? [] : Placeholders.FindAll(module),
            };
            main = FunctionCompiler.WriteModule(context, body);
        }
        // Some limits are detected only during code generation.
        if (module.Errors.Count > 0)
            return new CompiledUnit(null, module.Errors.First, budget?.Steps ?? 0);
        // A module's source stays in the program's files.
        image.AddModule(module.ToCode(main, includesSource: module.Names.FindsGlobalsByName));
        return new CompiledUnit(image.ToBytes(), null, budget?.Steps ?? 0);
    }
}
