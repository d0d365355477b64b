using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium;

/// <summary>
/// The .NET functions that programs can call. Programs have no other access to the outside world.
/// <code>
/// var host = new HostFunctions()
///     .Add("charge", async (string customer, long cents, IdempotencyKey key) =>
///         await bank.Charge(customer, cents, key))
///     .Add("crm.orders.find", (string id) => orders.Find(id));
/// </code>
/// Programs use <c>from host import charge</c>, and <c>import crm</c> or <c>from crm.orders import find</c>.
/// </summary>
public sealed class HostFunctions
{
    /// <summary>The module of functions whose names have no dot.</summary>
    internal const string MainModule = "host";

    /// <summary>The module by which <c>iridium.http</c> reaches the node. It has no stub, and is not listed.</summary>
    internal const string HttpModule = "_http";

    private readonly SortedDictionary<string, HostFunction> _functions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HostClass> _classes = [];

    /// <summary>The functions by each qualified name that a version can have, former or current.</summary>
    private readonly Dictionary<string, HostFunction> _served = [];
    private readonly SortedDictionary<string, EventShape> _events = new(StringComparer.Ordinal);

    /// <summary>By their names in <see cref="HostSignatures"/>. Events need no grant of <c>host</c>.</summary>
    private ImmutableSortedDictionary<string, FunctionContract> _eventContracts = ImmutableSortedDictionary.Create<
        string,
        FunctionContract
    >(StringComparer.Ordinal);
    private ValueReader? _reader;
    private ValueWriter? _writer;

    /// <summary>
    /// How long a program waits for a free call slot and for an asynchronous function to complete, before the call
    /// raises a <c>HostTimeout</c>. The default is 30 seconds.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether programs can import the <c>iridium</c> module to start, find and call each other. The default is true.
    /// </summary>
    public bool AllowsPrograms { get; init; } = true;

    /// <summary>
    /// The maximum number of calls in flight across all programs. Further calls wait. The default is 100.
    /// </summary>
    public int MaxConcurrentCalls { get; init; } = 100;

    /// <summary>
    /// The options for naming and converting objects in both directions. See <see cref="PythonHost.Json"/>.
    /// </summary>
    public JsonSerializerOptions Json { get; init; } = Naming.Default;

    /// <summary>
    /// A callback that receives the call and the exception when a function fails unexpectedly. Programs never
    /// see the exception's details.
    /// </summary>
    public Action<HostCallContext, Exception>? Failed { get; init; }

    /// <summary>
    /// Registers a function. Its signature determines how arguments are validated and converted. The host supplies any
    /// <see cref="HostCallContext"/>, <see cref="IdempotencyKey"/> and <see cref="CancellationToken"/> parameters.
    /// </summary>
    /// <param name="name">
    /// The qualified name. <c>charge</c> is in the <c>host</c> module, and <c>crm.orders.find</c> is in
    /// <c>crm.orders</c>.
    /// </param>
    /// <param name="function">A lambda or method. It can return a task and must be thread-safe.</param>
    /// <returns>This instance, for chaining.</returns>
    /// <exception cref="ArgumentException">
    /// The name is not valid in Python, hides a standard module, or is already registered.
    /// </exception>
    public HostFunctions Add(string name, Delegate function) =>
        Add(name, function.Method, function.Target, scope: null);

    /// <summary>Registers a function with options, such as a retry policy or the need for an approval.</summary>
    /// <inheritdoc cref="Add(string, Delegate)"/>
    public HostFunctions Add(string name, Delegate function, HostFunctionOptions options) =>
        Add(name, function.Method, function.Target, scope: null, options);

    /// <param name="scope">Supplies the method's target for each call, in place of <paramref name="target"/>.</param>
    internal HostFunctions Add(
        string name,
        MethodInfo method,
        object? target,
        HostCallScope? scope,
        HostFunctionOptions? options = null
    )
    {
        string[] parts = name.Split('.');
        if (parts.FirstOrDefault(part => !IsName(part)) is { } wrong)
            throw new ArgumentException(
                $"'{name}' is not a valid function name: '{wrong}' is not a Python identifier.",
                nameof(name)
            );
        string module = parts.Length == 1 ? MainModule : string.Join('.', parts[..^1]);
        if (parts.Length > 1 && LibrarySources.Has(parts[0]))
            throw new ArgumentException($"'{name}' would hide the standard library module {parts[0]}.", nameof(name));
        return Add(HostFunction.Of(module, parts[^1], method, target, Json.PropertyNamingPolicy, scope, options));
    }

    /// <summary>
    /// Lets programs call the public methods that a class declares. A program receives a copy of an instance's fields,
    /// refreshed after each method call. Method calls behave like host function calls.
    /// </summary>
    /// <param name="name">The name of the class in error messages and stored state.</param>
    /// <param name="find">
    /// Returns the original object for a copy, for example <c>copy =&gt; carts[copy.Id]</c>. An object that was
    /// persisted or sent to a program on a cluster is rebuilt from its fields, and without this function the method is
    /// called on that copy.
    /// </param>
    /// <returns>This instance, for chaining.</returns>
    /// <exception cref="ArgumentException">
    /// The name is already registered, or two methods have the same name.
    /// </exception>
    public HostFunctions AddObject<T>(string name, Func<T, T>? find = null)
        where T : class
    {
        _classes.Add(
            name,
            new HostClass(name, typeof(T), copy => find is null ? copy : find((T)copy), Json.PropertyNamingPolicy)
        );
        _reader = new ValueReader(Json) { HostClasses = [.. _classes.Values] };
        return this;
    }

    /// <summary>Declares a type of events. The stub of <c>host</c> then has a class for its data.</summary>
    /// <param name="answer">For the asks of a hook, the type of its answers; otherwise null.</param>
    /// <exception cref="ArgumentException">The type is invalid, or is already declared.</exception>
    internal void AddEvent(string type, Type data, Type? answer = null)
    {
        if (answer is null)
            Actors.EventNames.ValidateType(type);
        if (!_events.TryAdd(type, new EventShape(data, answer)))
            throw new ArgumentException($"The event '{type}' is already declared.", nameof(type));
        var contract = FunctionContract.OfEvent(_events[type], Writer);
        if (contract.Text.Length > DeclaredParameter.MaxSignatureLength / 2)
            throw new ArgumentException(
                $"The data of the event '{type}' has too many fields. Declare a record with only what scripts need.",
                nameof(data)
            );
        _eventContracts = _eventContracts.Add(HostSignatures.EventPrefix + type, contract);
        EventSignatures = EventSignatures.Add((type, HostSignatures.EventStart + contract.Text));
        EventStub = null;
    }

    /// <summary>The file of <see cref="EventStub"/>. As <c>host.pyi</c>, it would allow that import.</summary>
    internal const string EventStubFile = "iridium/_events.pyi";

    /// <summary>The stub of the declared events alone, for checking scripts that cannot import <c>host</c>.</summary>
    internal PythonModule? EventStub
    {
        get => field ??= _events.Count == 0 ? null : new(StubWriter.Write([], [], [], _events, Writer), "host.pyi");
        set;
    }

    /// <summary>What a version records about each declared event to which it subscribes.</summary>
    internal ImmutableArray<(string Type, string Signature)> EventSignatures { get; set; } = [];

    /// <summary>Returns the declared events that some handlers get, as in <see cref="HostSignatures.Of"/>.</summary>
    internal IEnumerable<(string Name, string Signature)> EventsOf(IEnumerable<Handler> handlers) =>
        from declared in EventSignatures.OrderBy(one => one.Type, StringComparer.Ordinal)
        where handlers.Any(handler => Actors.EventNames.Matches(handler.Pattern, declared.Type))
        select (HostSignatures.EventPrefix + declared.Type, declared.Signature);

    internal Type? DataTypeOf(string eventType) => _events.GetValueOrDefault(eventType)?.Data;

    internal Type? AnswerTypeOf(string eventType) => _events.GetValueOrDefault(eventType)?.Answer;

    /// <param name="function">Its qualified name, such as <c>billing.get_invoice</c>.</param>
    internal bool IsReadOnly(string function) => _functions.GetValueOrDefault(function)?.Options?.IsReadOnly == true;

    private HostFunctions Add(HostFunction function)
    {
        if (function.Options is { IsAtMostOnce: true, Retry: not null })
            throw new ArgumentException(
                $"'{function.Name}' cannot both run at most once and be retried. Remove IsAtMostOnce or Retry.",
                nameof(function)
            );
        if (function.Options is { IsReadOnly: true } and ({ IsAtMostOnce: true } or { RequiresApproval: true }))
            throw new ArgumentException(
                $"'{function.Name}' is read-only, so backtests and retries call it without asking. Remove IsReadOnly, "
                    + "or IsAtMostOnce and RequiresApproval.",
                nameof(function)
            );
        function.CheckNames();
        string[] names = [function.Name, .. function.FormerNames];
        if (Array.Find(names, name => _served.ContainsKey($"{function.Module}.{name}")) is { } taken)
            throw new ArgumentException(
                $"A function with the name or the former name '{taken}' is already registered.",
                nameof(function)
            );
        _functions.Add($"{function.Module}.{function.Name}", function);
        foreach (string name in names)
            _served.Add($"{function.Module}.{name}", function);
        return this;
    }

    /// <summary>
    /// What the compiler says about each module that the host has but does not grant, and about the uses of other
    /// programs that <see cref="ProgramGrantCheck"/> finds.
    /// </summary>
    internal IReadOnlyDictionary<string, string>? MissingGrants { get; init; }

    /// <summary>Whether scripts are compiled for a node, which alone has grants to report.</summary>
    internal bool IsOfNode => MissingGrants is not null;

    /// <summary>Returns a copy to which functions can be added, without the modules that are not granted.</summary>
    internal HostFunctions Copy(IReadOnlyDictionary<string, string>? missingGrants = null)
    {
        var copy = new HostFunctions
        {
            Timeout = Timeout,
            AllowsPrograms = AllowsPrograms,
            MaxConcurrentCalls = MaxConcurrentCalls,
            Json = Json,
            Failed = Failed,
            MissingGrants = missingGrants,
            _reader = _reader,
            _writer = Writer,
            _eventContracts = _eventContracts,
            EventSignatures = EventSignatures,
            EventStub = EventStub,
        };
        bool IsGranted(string module) => missingGrants?.ContainsKey(module) != true;
        foreach (HostFunction function in _functions.Values.Where(function => IsGranted(function.Module)))
            copy.Add(function);
        foreach ((string name, HostClass type) in _classes.Where(_ => IsGranted(MainModule)))
            copy._classes.Add(name, type);
        foreach ((string type, EventShape data) in _events.Where(_ => IsGranted(MainModule)))
            copy._events.Add(type, data);
        return copy;
    }

    /// <summary>
    /// The qualified names that versions can call, such as <c>host.charge</c>, in ordinal order. They include former
    /// names.
    /// </summary>
    internal ImmutableArray<string> Names =>
        [.. _served.Where(one => !IsHidden(one.Value.Module)).Select(one => one.Key).Order(StringComparer.Ordinal)];

    /// <summary>Those of <see cref="Names"/> whose functions only read.</summary>
    /// <remarks>No version records this, because a function can begin to write in a later release.</remarks>
    internal ImmutableArray<string> ReadOnlyNames =>
        [.. Names.Where(name => _served[name].Options is { IsReadOnly: true })];

    /// <summary>The others, which a hook cannot call.</summary>
    internal ImmutableArray<string> WritingNames
    {
        get => field.IsDefault ? [.. Names.Except(ReadOnlyNames)] : field;
        init;
    }

    /// <summary>Returns the text of one module's stub.</summary>
    internal string Describe(string module) => Find(module)?.Text ?? "";

    /// <summary>Returns a <c>.pyi</c> file for each module that programs can import from their host.</summary>
    public IEnumerable<PythonModule> GetStubs()
    {
        IEnumerable<PythonModule> own = Modules().Select(name => Find(name)!);
        if (!Modules().Contains(MainModule) && EventStub is { } events)
            own = own.Append(new PythonModule(events.Text, EventStubFile));
        return AllowsPrograms
            ?
            [
                .. own,
                new(ProgramsModule.Stub, "iridium/__init__.pyi"),
                new(HttpLibrary.Stub, "iridium/http.pyi"),
                new(TestingModule.Stub, "iridium/testing.pyi"),
            ]
            : own;
    }

    /// <summary>
    /// Writes <c>host.pyi</c> and the other stub files to a folder. Editors and <c>iridium check</c> use them to
    /// complete and check programs.
    /// </summary>
    public void WriteStubs(string folder)
    {
        foreach (PythonModule module in GetStubs())
        {
            string file = Path.Combine(folder, module.File);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, module.Text);
        }
    }

    /// <summary>Returns a module's stub, or null if the module has no functions.</summary>
    internal PythonModule? Find(string name)
    {
        if (!Modules().Contains(name))
            return null;
        string[] within =
        [
            .. from module in Modules()
            where module.StartsWith(name + ".") && module.LastIndexOf('.') == name.Length
            select module[(name.Length + 1)..],
        ];
        string path = name.Replace('.', '/');
        IEnumerable<HostFunction> functions = _functions.Values.Where(function => function.Module == name);
        string text = StubWriter.Write(functions, _classes.Values, within, name == MainModule ? _events : [], Writer);
        bool isPackage = within.Length > 0;
        return new PythonModule(text, isPackage ? $"{path}/__init__.pyi" : $"{path}.pyi", isPackage);
    }

    private SemaphoreSlim CallSlots =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(MaxConcurrentCalls));

    internal ValueReader Reader => ReaderOr(Json);

    /// <summary>
    /// Returns the reader that knows the host's classes if there are any; otherwise the shared reader for the options.
    /// </summary>
    internal ValueReader ReaderOr(JsonSerializerOptions options) => _reader ?? ValueReader.For(options);

    internal HostFunction? Method(HostObject target, string name) =>
        _classes.GetValueOrDefault(target.Kind)?.Bind(target, name, Writer);

    internal ValueWriter Writer => _writer ??= new ValueWriter(Json);

    internal JsonDataConverter JsonConverter => field ??= new JsonDataConverter(Json);

    internal HostFunction? Function(string name) => _served.GetValueOrDefault(name);

    internal FunctionContract? ContractOf(string name) =>
        Function(name)?.ContractFor(Writer) ?? _eventContracts.GetValueOrDefault(name);

    internal FunctionContract? ContractOfEvent(string type) => ContractOf(HostSignatures.EventPrefix + type);

    /// <summary>The contracts of the functions that versions can call, by their current, qualified names.</summary>
    internal IEnumerable<(string Name, FunctionContract Contract)> Contracts =>
        _functions.Where(one => !IsHidden(one.Value.Module)).Select(one => (one.Key, one.Value.ContractFor(Writer)));

    /// <summary>Calls a function as soon as a call slot is free.</summary>
    /// <remarks>Unless blocking is allowed, the function runs on another thread and times out like a task.</remarks>
    /// <exception cref="HostException">The function failed. The message is safe to show to the program.</exception>
    /// <exception cref="OperationCanceledException">The program stopped waiting.</exception>
    internal async Task<object?> Call(
        HostFunction function,
        object?[] arguments,
        HostCallContext context,
        bool mayBlock,
        CancellationToken cancellationToken
    )
    {
        context = context with { Function = $"{function.Module}.{function.Name}" };
        SemaphoreSlim slots = CallSlots;
        using CancellationTokenSource? late =
            function.IsAsynchronous || !mayBlock
                ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken)
                : null;
        if (function.Options is not { HasOwnTimeout: true })
            late?.CancelAfter(Timeout);
        if (
            !slots.Wait(0, CancellationToken.None)
            && !await slots.WaitAsync(Timeout, cancellationToken).ConfigureAwait(false)
        )
            throw TimedOut(
                function,
                context,
                $"{function.Name}() timed out in the queue after {Timeout.TotalSeconds} s: the host is busy"
            );
        CancellationToken token = late?.Token ?? cancellationToken;
        Task<object?> call =
            mayBlock ? function.Call(arguments, context, token)
            : function.IsAsynchronous ? Task.Run(() => function.Call(arguments, context, token), CancellationToken.None)
            : BlockingThreads.Run(() => function.Call(arguments, context, token));
        context.Started?.Invoke(call);
        // A call that times out keeps its slot until it completes.
        if (call.IsCompleted)
            slots.Release();
        else
            _ = call.ContinueWith(
                _ => slots.Release(),
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        try
        {
            return await (call.IsCompleted ? call : call.WaitAsync(late!.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (OperationCanceledException) when (late?.IsCancellationRequested == true)
        {
            throw TimedOut(function, context, $"{function.Name}() timed out after {Timeout.TotalSeconds} s");
        }
        catch (HostException rejected)
        {
            if (RetryOf(function, context, rejected) is not { } retry)
                throw;
            throw new HostException(rejected.Message, rejected.InnerException ?? rejected) { Retry = retry };
        }
        catch (Exception failure)
        {
            Failed?.Invoke(context, failure);
            throw new HostException($"{function.Name}() failed", failure)
            {
                Class = ProgramsModule.HostFailure,
                Retry = RetryOf(function, context, failure),
            };
        }
    }

    private HostException TimedOut(HostFunction function, HostCallContext context, string message) =>
        new(message)
        {
            Class = ProgramsModule.HostTimeout,
            Retry = RetryOf(function, context, new TimeoutException(message)),
        };

    private RetryPolicy? RetryOf(HostFunction function, HostCallContext context, Exception failure)
    {
        try
        {
            return function.Options?.Retry is { } policy && policy.ShouldRetry(failure) ? policy : null;
        }
        // A faulty predicate must not stop the program's activation.
        catch (Exception faulty) when (faulty is not OutOfMemoryException)
        {
            Failed?.Invoke(context, faulty);
            return null;
        }
    }

    /// <summary>Whether a module is one that only the library calls.</summary>
    internal static bool IsHidden(string module) => module == HttpModule;

    internal static bool IsName(string text) =>
        Words.Keyword(text) is null
        && text.Length > 0
        && !char.IsAsciiDigit(text[0])
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    /// <summary>Returns the modules that have functions, and their parent packages.</summary>
    internal SortedSet<string> Modules()
    {
        var modules = new SortedSet<string>(StringComparer.Ordinal);
        if (_classes.Count + _events.Count > 0)
            modules.Add(MainModule);
        foreach (HostFunction function in _functions.Values.Where(function => !IsHidden(function.Module)))
            modules.UnionWith(ReachableCode.PackagesAround(function.Module).Append(function.Module));
        return modules;
    }
}
