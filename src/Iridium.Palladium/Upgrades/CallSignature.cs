using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Decides whether a call would bind its arguments, without making it.</summary>
internal static class CallSignature
{
    /// <summary>Ends the search if the chain of wrapped functions is a cycle.</summary>
    private const int MaxDecorators = 50;

    /// <summary>Returns the function under the decorators that use <c>functools.wraps</c>.</summary>
    public static FunctionObject Unwrap(FunctionObject function)
    {
        for (int count = 0; count < MaxDecorators && WrappedBy(function) is { } inner; count++)
            function = inner;
        return function;
    }

    private static FunctionObject? WrappedBy(FunctionObject wrapper) =>
        wrapper.Attributes?.Get("__wrapped__").Ref as FunctionObject;

    /// <summary>
    /// Returns why a callee rejects the arguments, or null if it accepts them or cannot be inspected.
    /// </summary>
    public static string? FindMismatch(Value callee, int positional, IReadOnlyCollection<string> keywords)
    {
        if (callee.Ref is ClassObject type)
        {
            callee = type.FindUserMember("__init__");
            positional = positional + 1;
        }
        if (callee.Ref is not FunctionObject function)
            return null;
        if (function.Code is { TakesRest: true })
            function = Unwrap(function);
        FunctionCode code = function.Code;
        if (positional > code.Positional && !code.TakesRest)
            return "it takes fewer positional arguments";
        int firstByName = code.Positional + (code.TakesRest ? 1 : 0);
        string[] byName = [.. code.Parameters[firstByName..^(code.TakesKeywords ? 1 : 0)]];
        foreach (string keyword in keywords)
        {
            int index = code.Parameters.IndexOf(keyword);
            bool isPositional = index >= code.PositionalOnly && index < code.Positional;
            if (isPositional && index < positional)
                return $"it gets two values for `{keyword}`";
            if (!isPositional && !byName.Contains(keyword) && !code.TakesKeywords)
                return $"it has no parameter `{keyword}`";
        }
        string? missing = code
            .Parameters.Take(code.Positional - function.Defaults.Count)
            .Skip(positional)
            .Concat(byName.Where(name => function.KeywordDefaults?.Contains(name) != true))
            .FirstOrDefault(name => !keywords.Contains(name));
        return missing is null ? null : $"`{missing}` is missing";
    }
}
