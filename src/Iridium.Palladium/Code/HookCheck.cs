using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Rejects the calls that a hook cannot make, and misspelled fields of the records that it builds.</summary>
/// <param name="writing">The qualified names of the host functions that are known not to be read-only.</param>
internal sealed class HookCheck(ModuleIndex index, HostDeclarations host, IReadOnlyCollection<string> writing)
{
    /// <summary>What to do instead. A use that only a run reveals gets the same advice.</summary>
    public const string Advice = "a hook only computes and reads, so do that in a function with @on";

    /// <param name="origin">The qualified name of what is called, if that is known.</param>
    /// <param name="hook">One that can reach the call.</param>
    public void Check(Expression.Call call, string? origin, Handler hook)
    {
        if (origin is null)
            return;
        if (FindAction(origin) is { } action)
            index.Module.Errors.Add(
                SourceErrorKind.TypeError,
                call.Span,
                $"{hook.Function}() answers a hook, so it cannot {action}",
                Advice
            );
        else if (host.FindClass(origin) is { Fields: { } fields, IsOpen: false } record)
            CheckFields(call, record.Name, [.. fields.Keys]);
    }

    private void CheckFields(Expression.Call call, string record, string[] fields)
    {
        foreach (Argument argument in call.Arguments)
        {
            if (argument.Name is not { } name || fields.Contains(name) || host.RenamedFrom(name).Any(fields.Contains))
                continue;
            index.Module.Errors.Add(
                SourceErrorKind.TypeError,
                argument.Value.Span,
                $"{record} has no field '{Excerpt.Of(name, 60)}'",
                index.Source.HintForTypo(name, fields) ?? $"its fields are {Excerpt.Of(string.Join(", ", fields), 200)}"
            );
        }
    }

    private string? FindAction(string origin) =>
        origin switch
        {
            "time.sleep" or "asyncio.sleep" or "iridium.until" => "wait",
            "iridium.publish" => "publish an event",
            "iridium.send" or "iridium.schedule" => "send a call",
            "iridium.instance" or "iridium.start" or "iridium.end" or "iridium.watch" => "use other programs",
            "iridium.link" => "create a link",
            _ when origin != "urllib.request.Request" && ConnectionReader.UrlPositionOf(origin) >= 0 =>
                "make an HTTP request",
            _ when writing.Contains(origin) => $"call {origin}(), which is not read-only",
            _ => null,
        };
}
