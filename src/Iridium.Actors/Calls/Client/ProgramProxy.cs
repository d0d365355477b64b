using System.Reflection;
using System.Text.Json;

namespace Iridium.Actors;

/// <summary>Makes calls of a program's functions from those of an interface's methods.</summary>
internal class ProgramProxy : DispatchProxy
{
    private static readonly MethodInfo CallOf = typeof(ProgramProxy)
        .GetMethod(nameof(CallTyped), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private CallClient _calls = null!;
    private string _program = "";

    /// <exception cref="ArgumentException">A method returns no task: nobody could wait for the program
    /// then.</exception>
    public static T Of<T>(CallClient calls, string program)
        where T : class
    {
        foreach (MethodInfo method in typeof(T).GetMethods())
        {
            if (method.ReturnType != typeof(Task) && !IsTaskOf(method.ReturnType))
                throw new ArgumentException(
                    $"{typeof(T).Name}.{method.Name} must return Task or Task<T>: the program may be on another node.");
        }
        T proxy = Create<T, ProgramProxy>();
        var own = (ProgramProxy)(object)proxy;
        (own._calls, own._program) = (calls, program);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? method, object?[]? arguments)
    {
        string name = method!.Name;
        if (name.Length > 5 && name.EndsWith("Async", StringComparison.Ordinal)) name = name[..^5];
        string function = JsonNamingPolicy.SnakeCaseLower.ConvertName(name);
        return IsTaskOf(method.ReturnType)
            ? CallOf.MakeGenericMethod(method.ReturnType.GenericTypeArguments[0]).Invoke(this, [function, arguments])
            : CallTyped<object?>(function, arguments);
    }

    private Task<T> CallTyped<T>(string function, object?[]? arguments) =>
        _calls.Call<T>(_program, function, arguments ?? [], CallOptions.Default);

    private static bool IsTaskOf(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Task<>);
}
