using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Host;

/// <summary>Does a call: the arguments are those of <see cref="HostFunction.Parameters"/>.</summary>
internal delegate Task<object?> HostCall(object?[] arguments, IdempotencyKey key, CancellationToken cancellationToken);

/// <summary>Obtains the object for one call of a method, runs the call, and releases the object.</summary>
internal delegate Task<object?> HostCallScope(Func<object?, Task<object?>> call);

/// <summary>A function outside that programs call: its parameters say what they give it, its result what they get.</summary>
/// <param name="module">Where it is imported from.</param>
/// <param name="name">Its name there.</param>
/// <param name="parameters">Those that the program gives.</param>
/// <param name="result">What it returns, once it has; <c>void</c> for nothing.</param>
/// <param name="call">What it does.</param>
internal sealed class HostFunction(string module, string name, IReadOnlyList<HostParameter> parameters, Type result, HostCall call)
{
    public string Module => module;

    public string Name => name;

    public IReadOnlyList<HostParameter> Parameters => parameters;

    public Type Result => result;

    /// <summary>Whether it may take its time.</summary>
    public bool IsAsynchronous { get; init; } = true;

    /// <summary>For people and models; may be empty.</summary>
    public string Description { get; init; } = "";

    /// <summary>A function of C#, by its signature.</summary>
    /// <param name="naming">Names its parameters as Python would.</param>
    public static HostFunction Of(
        string module, string name, MethodInfo method, object? target, JsonNamingPolicy? naming, HostCallScope? scope = null)
    {
        var invoker = MethodInvoker.Create(method);
        // Lambdas that need no object of their own get one all the same, which is no parameter for the caller.
        ParameterInfo[] all = method.GetParameters();
        if (method.IsStatic && target is not null) all = all[1..];
        Func<object, Task<object?>>? wait = TaskResult.For(method.ReturnType, out Type result);
        HostParameter[] given =
        [
            .. from parameter in all
               where !IsHostProvided(parameter.ParameterType)
               select new HostParameter(naming?.ConvertName(parameter.Name!) ?? parameter.Name!, parameter),
        ];
        HostCall call = scope is null ? (arguments, key, token) => Call(target, arguments, key, token)
            : (arguments, key, token) => scope(scoped => Call(scoped, arguments, key, token));
        string description = method.GetCustomAttribute<DescriptionAttribute>()?.Description ?? "";
        return new HostFunction(module, name, given, result, call) { IsAsynchronous = wait is not null, Description = description };

        async Task<object?> Call(object? self, object?[] arguments, IdempotencyKey key, CancellationToken cancellationToken)
        {
            var values = new object?[all.Length];
            int next = 0;
            for (int index = 0; index < values.Length; index++)
            {
                Type type = all[index].ParameterType;
                values[index] = type == typeof(IdempotencyKey) ? key : type == typeof(CancellationToken) ? cancellationToken : arguments[next++];
            }
            object? returned = invoker.Invoke(self, values.AsSpan());
            return wait is null || returned is null ? returned : await wait(returned).ConfigureAwait(false);
        }
    }

    /// <summary>Puts named arguments in their places, as the stub of a function does.</summary>
    /// <exception cref="ProgramError">There are too many or too few: a TypeError.</exception>
    public Value[] Arrange(TupleObject positional, DictObject named)
    {
        List<Value> all = [.. positional.Items];
        int used = 0;
        foreach (HostParameter parameter in parameters.Skip(all.Count).Where(parameter => !parameter.IsRest))
        {
            Value given = named.Get(parameter.Name);
            if (given.IsBound) used++;
            else if (!parameter.HasDefault)
                throw new ProgramError(ErrorKind.TypeError, $"{name}() missing required argument: '{parameter.Name}'");
            all.Add(given.IsBound ? given : SingletonObject.Ellipsis);
        }
        if (used == named.Count && (all.Count <= parameters.Count || parameters is [.., { IsRest: true }])) return [.. all];
        throw new ProgramError(
            ErrorKind.TypeError, $"{name}({string.Join(", ", parameters.Select(one => one.Name))}) got other arguments than these");
    }

    /// <summary>Copies the arguments: the function may run while the program lives on.</summary>
    /// <exception cref="ProgramError">One does not fit: a TypeError.</exception>
    public object?[] Convert(ValueWriter writer, ReadOnlySpan<Value> given)
    {
        var arguments = new object?[parameters.Count];
        for (int index = 0; index < arguments.Length; index++)
        {
            HostParameter parameter = parameters[index];
            if (parameter.IsRest) arguments[index] = ConvertAll(writer, parameter, index < given.Length ? given[index..] : []);
            // The stub has an ellipsis for what nobody gave.
            else if (index >= given.Length || given[index].Ref == SingletonObject.Ellipsis) arguments[index] = parameter.Default;
            else arguments[index] = Convert(writer, parameter, given[index]);
        }
        return arguments;
    }

    /// <param name="arguments">As <see cref="Convert(ValueWriter, ReadOnlySpan{Value})"/> made them.</param>
    /// <param name="key">Names the call.</param>
    /// <param name="cancellationToken">When nobody waits any more.</param>
    public Task<object?> Call(object?[] arguments, IdempotencyKey key, CancellationToken cancellationToken) => call(arguments, key, cancellationToken);

    private Array ConvertAll(ValueWriter writer, HostParameter parameter, ReadOnlySpan<Value> given)
    {
        var items = Array.CreateInstance(parameter.Type, given.Length);
        for (int index = 0; index < given.Length; index++) items.SetValue(Convert(writer, parameter, given[index]), index);
        return items;
    }

    private object? Convert(ValueWriter writer, HostParameter parameter, Value value)
    {
        if (value.IsNone && !parameter.MayBeNone) throw Invalid(parameter, "None");
        try
        {
            return writer.Write(value, parameter.Type);
        }
        catch (InvalidCastException wrong)
        {
            // What is wrong within a list or an object has a place.
            string type = wrong.InnerException is JsonException { Path: { Length: > 1 } path }
                ? $"{Classes.Of(value).FullName} (at {path[1..].TrimStart('.')})" : Classes.Of(value).Name;
            throw Invalid(parameter, type);
        }
    }

    private ProgramError Invalid(HostParameter parameter, string given) => new(
        ErrorKind.TypeError, $"{name}() argument '{parameter.Name}' must be {PythonTypes.Of(parameter.Type)}, not {given}");

    /// <summary>What the host adds to a call by itself.</summary>
    private static bool IsHostProvided(Type type) => type == typeof(IdempotencyKey) || type == typeof(CancellationToken);
}
