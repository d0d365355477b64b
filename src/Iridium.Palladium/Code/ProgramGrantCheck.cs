using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Reports the uses of other programs for which a module lacks a grant, where its source leaves no doubt. This only
/// saves time: the host checks every request when it is made.
/// </summary>
internal static class ProgramGrantCheck
{
    /// <summary>The keys of <see cref="HostFunctions.MissingGrants"/> that are not modules.</summary>
    public const string Call = "<call>",
        Start = "<start>",
        End = "<end>";

    /// <summary>The origins of references to other programs.</summary>
    private static readonly string[] Others = ["iridium.instance()", "iridium.find()", "iridium.start()"];

    public static void Run(SourceModule module, Findings findings, IReadOnlyDictionary<string, string> missingGrants)
    {
        if (!missingGrants.Keys.Any(key => key is Call or Start or End))
            return;
        var origins = new Origins(module, name => name == ProgramsModule.Module.Name);
        foreach ((Expression.Call call, Scope scope) in module.Names.Calls)
        {
            if (GrantOf(call, scope, origins) is { } grant && missingGrants.TryGetValue(grant, out string? message))
                findings.Add(SourceErrorKind.PermissionError, call.Span, message);
        }
    }

    private static string? GrantOf(Expression.Call call, Scope scope, Origins origins)
    {
        string? function = origins.Of(call.Function, scope);
        string? First() => call.Arguments is [var first, ..] ? origins.Of(first.Value, scope) : null;
        return function switch
        {
            "iridium.start" => Start,
            "iridium.publish" => Call,
            "iridium.end" when Others.Contains(First()) => End,
            "iridium.call" or "iridium.send" or "iridium.schedule" or "iridium.link" when IsOfOther(First()) => Call,
            _ => IsOfOther(function) ? Call : null,
        };
    }

    private static bool IsOfOther(string? function) =>
        function is not null
        && !function.EndsWith(')')
        && function.LastIndexOf('.') is > 0 and var dot
        && Others.Contains(function[..dot]);
}
