using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace Iridium.Actors;

/// <summary>Turns calls of an interface's methods into calls of a program's functions.</summary>
internal class ProgramProxy : DispatchProxy
{
    private static readonly ConcurrentDictionary<MethodInfo, Function> Functions = [];

    private IProgramHandle _program = null!;

    private delegate Task Caller(
        IProgramHandle program,
        string function,
        List<object?> arguments,
        CallOptions? options,
        CancellationToken cancellationToken
    );

    private sealed record Function(string Name, Type[] Parameters, Caller Call);

    /// <exception cref="ArgumentException">
    /// <typeparamref name="T"/> is not an interface whose methods return tasks.
    /// </exception>
    public static T Create<T>(IProgramHandle program)
        where T : class
    {
        if (!typeof(T).IsInterface)
            throw new ArgumentException($"{typeof(T).Name} must be an interface.", nameof(T));
        Type[] interfaces = [.. typeof(T).GetInterfaces(), typeof(T)];
        foreach (
            MethodInfo method in interfaces.SelectMany(type => type.GetMethods()).Where(one => !one.IsGenericMethod)
        )
            Functions.GetOrAdd(method, Bind);
        T proxy = Create<T, ProgramProxy>();
        ((ProgramProxy)(object)proxy)._program = program;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        Function function = Functions.GetOrAdd(targetMethod!, Bind);
        List<object?> arguments = [];
        CallOptions? options = null;
        CancellationToken cancellationToken = default;
        for (int index = 0; index < function.Parameters.Length; index++)
        {
            if (function.Parameters[index] == typeof(CancellationToken))
                cancellationToken = (CancellationToken)args![index]!;
            else if (function.Parameters[index] == typeof(CallOptions))
                options = (CallOptions?)args![index];
            else
                arguments.Add(args![index]);
        }
        return function.Call(_program, function.Name, arguments, options, cancellationToken);
    }

    private static Function Bind(MethodInfo method)
    {
        Type result =
            method.ReturnType == typeof(Task) ? typeof(object)
            : method.ReturnType is { IsGenericType: true } task && task.GetGenericTypeDefinition() == typeof(Task<>)
                ? task.GenericTypeArguments[0]
            : throw new ArgumentException(
                $"{method.DeclaringType!.Name}.{method.Name} must return Task or Task<T>, because the program "
                    + $"may be on another node."
            );
        string name =
            method.Name.Length > "Async".Length && method.Name.EndsWith("Async", StringComparison.Ordinal)
                ? method.Name[..^"Async".Length]
                : method.Name;
        return new Function(
            JsonNamingPolicy.SnakeCaseLower.ConvertName(name),
            [.. method.GetParameters().Select(parameter => parameter.ParameterType)],
            result == typeof(CallId)
                ? (program, function, arguments, options, token) =>
                    program.SendAsync(function, arguments, options, token)
                : typeof(ProgramProxy)
                    .GetMethod(nameof(CallAsync), BindingFlags.Static | BindingFlags.NonPublic)!
                    .MakeGenericMethod(result)
                    .CreateDelegate<Caller>()
        );
    }

    private static Task<T> CallAsync<T>(
        IProgramHandle program,
        string function,
        List<object?> arguments,
        CallOptions? options,
        CancellationToken cancellationToken
    ) => program.CallAsync<T>(function, arguments, options, cancellationToken);
}
