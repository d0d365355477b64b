using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Methods that classes of the library lack. The type of an object is not known before the run; but where a module imports the
/// library's and calls a method with one of these unusual names, which it does not define itself, little else can be meant.
/// </summary>
internal static class MissingMethods
{
    public static void Check(SourceModule module, Func<Scope, bool> isCalled)
    {
        var seen = new HashSet<string>();
        foreach (FoundCall found in module.Names.Calls)
        {
            if (found.Call.Function is Expression.Attribute method && ModuleOf(method.Id) is { } owner && isCalled(found.Scope)
                && seen.Add(method.Id) && Imports(module, owner) && module.Names.Scopes.All(scope => scope.Name != method.Id))
                module.Errors.Add(SourceErrorKind.AttributeError, method.Span, ErrorTexts.NoMethod(owner, method.Id));
        }
    }

    private static string? ModuleOf(string method) => method switch
    {
        "add_signal_handler" or "set_exception_handler" or "set_default_executor" or "set_task_factory" => "asyncio",
        "compare_signal" or "compare_total" or "compare_total_mag" or "is_canonical" or "is_subnormal" or "logical_and"
            or "logical_invert" or "logical_or" or "logical_xor" or "max_mag" or "min_mag" or "next_toward"
            or "radix" => "decimal",
        "parse_intermixed_args" or "parse_known_intermixed_args" => "argparse",
        "assertLogs" or "assertNoLogs" or "assertWarns" or "assertWarnsRegex" or "addClassCleanup" or "enterClassContext"
            or "enterAsyncContext" or "addTypeEqualityFunc" or "shortDescription" => "unittest",
        _ => null,
    };

    private static bool Imports(SourceModule module, string name) => module.Names.Imports.Any(import =>
        import.Statement is Statement.Import modules ? modules.Modules.Any(one => one.Module == name)
        : import.Statement is Statement.ImportFrom from && from.Module == name);
}
