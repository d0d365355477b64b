using System.Reflection;
using System.Text.Json;
using Iridium.Palladium.Host;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Performs a host call. The arguments correspond to <see cref="HostFunction.Parameters"/>.</summary>
internal delegate Task<object?> HostCall(
    object?[] arguments,
    HostCallContext context,
    CancellationToken cancellationToken
);

/// <summary>Obtains the object for one call of a method, runs the call, and releases the object.</summary>
internal delegate Task<object?> HostCallScope(HostCallContext context, Func<object?, Task<object?>> call);

/// <summary>A host function that programs can call.</summary>
/// <param name="module">The module that exports the function.</param>
/// <param name="name">The function's name in that module.</param>
/// <param name="parameters">The parameters that the program supplies.</param>
/// <param name="result">The result type after awaiting any task, or <c>void</c>.</param>
internal sealed class HostFunction(
    string module,
    string name,
    IReadOnlyList<HostParameter> parameters,
    Type result,
    HostCall call
)
{
    /// <summary>Nearly all calls of a function come from versions with the same signature.</summary>
    private HostBinding? _latest;
    private FunctionContract? _contract;

    public string Module => module;

    public string Name => name;

    /// <summary>The names by which older versions know it; see <see cref="FormerNameAttribute"/>.</summary>
    public string[] FormerNames { get; init; } = [];

    public IReadOnlyList<HostParameter> Parameters => parameters;

    public Type Result => result;

    /// <summary>Whether the function returns a task.</summary>
    public bool IsAsynchronous { get; init; } = true;

    public HostFunctionOptions? Options { get; init; }

    public MethodInfo? Method { get; init; }

    private bool NeedsLedger => Options is { RequiresApproval: true } or { IsAtMostOnce: true };

    /// <summary>Creates a host function from a .NET method's signature.</summary>
    /// <param name="naming">Converts parameter names to Python names.</param>
    public static HostFunction Of(
        string module,
        string name,
        MethodInfo method,
        object? target,
        JsonNamingPolicy? naming,
        HostCallScope? scope = null,
        HostFunctionOptions? options = null
    )
    {
        var invoker = MethodInvoker.Create(method);
        // A static lambda still gets a target object, which is not a parameter for the caller.
        ParameterInfo[] all = method.GetParameters();
        if (method.IsStatic && target is not null)
            all = all[1..];
        Func<object, Task<object?>>? wait = TaskResult.For(method.ReturnType, out Type result);
        if (result.IsGenericType && result.GetGenericTypeDefinition() == typeof(Deferred<>))
            result = result.GenericTypeArguments[0];
        HostParameter[] given =
        [
            .. from parameter in all
            where !IsHostProvided(parameter.ParameterType)
            select new HostParameter(parameter, naming),
        ];
        HostCall call = scope is null
            ? (arguments, context, token) => Call(target, arguments, context, token)
            : (arguments, context, token) => scope(context, scoped => Call(scoped, arguments, context, token));
        return new HostFunction(module, name, given, result, call)
        {
            IsAsynchronous = wait is not null,
            FormerNames = Naming.FormerNamesOf(method, name, naming),
            Method = method,
            Options = options,
        };

        async Task<object?> Call(
            object? self,
            object?[] arguments,
            HostCallContext context,
            CancellationToken cancellationToken
        )
        {
            var values = new object?[all.Length];
            int next = 0;
            for (int index = 0; index < values.Length; index++)
            {
                Type type = all[index].ParameterType;
                values[index] =
                    type == typeof(HostCallContext) ? context
                    : type == typeof(IdempotencyKey) ? context.IdempotencyKey
                    : type == typeof(CancellationToken) ? cancellationToken
                    : arguments[next++];
            }
            object? returned = invoker.Invoke(self, values.AsSpan());
            if (wait is not null && returned is not null)
                returned = await wait(returned).ConfigureAwait(false);
            if (returned is not IDeferred deferred)
                return returned;
            if (deferred.Id.Length > 0)
                context.Ledger!.AwaitCallback();
            return deferred.Result;
        }
    }

    /// <summary>Checks that each name of a parameter, former or current, has one meaning.</summary>
    /// <exception cref="ArgumentException">Two parameters share a name.</exception>
    public void CheckNames()
    {
        HashSet<string> names = [];
        foreach (string one in parameters.SelectMany(parameter => parameter.FormerNames.Append(parameter.Name)))
            if (!names.Add(one))
                throw new ArgumentException(
                    $"Two parameters of '{name}' have the name or the former name '{one}', so a deployed version's "
                        + "argument could reach the wrong one. Give the new parameter another name."
                );
    }

    /// <summary>Returns how the arguments of a version reach this function.</summary>
    /// <inheritdoc cref="HostBinding(HostFunction, string, ValueWriter)"/>
    public HostBinding Bind(string? signature, ValueWriter writer) =>
        _latest is { } latest && latest.Signature == signature ? latest : _latest = new(this, signature, writer);

    /// <param name="writer">Its host's, which all copies of that share.</param>
    public FunctionContract ContractFor(ValueWriter writer) => _contract ??= FunctionContract.Of(this, writer);

    /// <summary>Copies the arguments, because the program can continue while the function runs.</summary>
    /// <param name="given">The result of <see cref="HostBinding.Arrange"/>.</param>
    /// <exception cref="ProgramError">TypeError: an argument has the wrong type.</exception>
    /// <exception cref="HostException">It has, and the parameter's type has changed.</exception>
    public object?[] Convert(ValueWriter writer, HostBinding binding, ReadOnlySpan<Value> given)
    {
        var arguments = new object?[parameters.Count];
        for (int index = 0; index < arguments.Length; index++)
        {
            HostParameter parameter = parameters[index];
            try
            {
                arguments[index] =
                    parameter.IsRest ? ConvertAll(writer, parameter, given[index..])
                    : given[index].Ref == SingletonObject.Ellipsis ? parameter.Default
                    : Convert(writer, parameter, given[index]);
            }
            catch (ProgramError)
            {
                string type = StubWriter.TypeOf(parameter, new PythonTypes(writer.Options), isTaken: true);
                if (binding.FindChangeOfType(index, type) is { } change)
                    throw change;
                throw;
            }
        }
        return arguments;
    }

    /// <param name="arguments">
    /// The result of <see cref="Convert(ValueWriter, HostBinding, ReadOnlySpan{Value})"/>.
    /// </param>
    /// <param name="cancellationToken">Canceled when the program stops waiting.</param>
    public Task<object?> Call(object?[] arguments, HostCallContext context, CancellationToken cancellationToken) =>
        NeedsLedger
            ? CallWithLedger(arguments, context, cancellationToken)
            : call(arguments, context, cancellationToken);

    /// <summary>Returns the arguments that a program has passed, as an object that people can read.</summary>
    /// <exception cref="HostException">An argument has no form in JSON.</exception>
    public JsonElement Describe(ValueWriter writer, Value[] given)
    {
        var heap = Heap.Unlimited();
        var arguments = new DictObject(heap);
        for (int index = 0; index < Math.Min(parameters.Count, given.Length); index++)
        {
            Value value = parameters[index].IsRest ? new TupleObject(given[index..]) : given[index];
            if (value.Ref != SingletonObject.Ellipsis)
                arguments.Set(heap, parameters[index].Name, value);
        }
        try
        {
            return writer.Write<JsonElement>(arguments);
        }
        catch (InvalidCastException invalid)
        {
            throw new HostException($"{name}() was not called: its arguments cannot be shown as JSON", invalid);
        }
    }

    private async Task<object?> CallWithLedger(
        object?[] arguments,
        HostCallContext context,
        CancellationToken cancellationToken
    )
    {
        if (Options!.RequiresApproval)
            await context.RequireApprovalAsync().ConfigureAwait(false);
        if (Options.IsAtMostOnce)
            await context.StartAtMostOnceAsync().ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        // Waiting for the store has left the thread on which the function was allowed to block.
        bool needsThread = !IsAsynchronous && context.Ledger is not null;
        Task<object?> running = needsThread
            ? BlockingThreads.Run(() => call(arguments, context, cancellationToken))
            : call(arguments, context, cancellationToken);
        return await running.ConfigureAwait(false);
    }

    private Array ConvertAll(ValueWriter writer, HostParameter parameter, ReadOnlySpan<Value> given)
    {
        var items = Array.CreateInstance(parameter.Type, given.Length);
        for (int index = 0; index < given.Length; index++)
            items.SetValue(Convert(writer, parameter, given[index]), index);
        return items;
    }

    private object? Convert(ValueWriter writer, HostParameter parameter, Value value)
    {
        if (value.IsNone && !parameter.MayBeNone)
            throw Invalid(parameter, "None");
        try
        {
            object? copy = writer.Write(value, parameter.Type, parameter.Nullability, out Mismatch? found);
            return found is var (path, problem)
                ? throw ProgramErrors.Type($"{name}() argument '{parameter.Name}{path}' {problem}")
                : copy;
        }
        catch (InvalidCastException wrong)
        {
            // Report the path of a mismatch inside a list or object.
            string type = wrong.InnerException is JsonException { Path.Length: > 1 } mismatch
                ? $"{value.TypeName} (at {ValueWriter.PathOf(mismatch)})"
                : Classes.Of(value).Name;
            throw Invalid(parameter, type);
        }
    }

    private ProgramError Invalid(HostParameter parameter, string given) =>
        new(
            ErrorKind.TypeError,
            $"{name}() argument '{parameter.Name}' must be {PythonTypes.Of(parameter.Type)}, not {given}"
        );

    /// <summary>Whether the host, rather than the program, supplies a parameter of this type.</summary>
    private static bool IsHostProvided(Type type) =>
        type == typeof(HostCallContext) || type == typeof(IdempotencyKey) || type == typeof(CancellationToken);
}
