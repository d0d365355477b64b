using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium;

/// <summary>
/// The functions in C# that programs may call: all that they reach beyond themselves.
/// <code>
/// var host = new HostFunctions()
///     .Add("charge", async (string customer, long cents, IdempotencyKey key) => await bank.Charge(customer, cents, key))
///     .Add("crm.orders.find", (string id) => orders.Find(id));
/// </code>
/// Programs write <c>from host import charge</c>, and <c>import crm</c> or <c>from crm.orders import find</c>.
/// </summary>
public sealed class HostFunctions
{
    /// <summary>Where functions are whose names have no dot.</summary>
    internal const string MainModule = "host";

    private readonly SortedDictionary<string, HostFunction> _functions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HostClass> _classes = [];
    private ValueReader? _reader;
    private SemaphoreSlim? _places;
    private ValueWriter? _writer;

    /// <summary>How long a program waits for a function that returns a task, and for its turn. It gets a HostError then.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether programs may import the module <c>iridium</c>, and so start, find and call one another.</summary>
    public bool AllowsPrograms { get; init; } = true;

    /// <summary>How many calls may be under way at a time, of all programs together; others wait.</summary>
    public int MaxConcurrentCalls { get; init; } = 100;

    /// <summary>How objects are named and converted, both ways: as <see cref="PythonHost.Json"/>.</summary>
    public JsonSerializerOptions Json { get; init; } = Naming.Default;

    /// <summary>Is told of every exception of a function, with its name: programs do not learn what is in it.</summary>
    public Action<string, Exception>? Failed { get; init; }

    /// <summary>Lets programs call a function. Arguments are checked and converted by its signature; a <see cref="IdempotencyKey"/> and a
    /// <see cref="CancellationToken"/> are given by the host.</summary>
    /// <param name="name"><c>charge</c> is in the module <c>host</c>, <c>crm.orders.find</c> in <c>crm.orders</c>.</param>
    /// <param name="function">A lambda or method. It may return a task, and be called by several threads.</param>
    /// <exception cref="ArgumentException">The name is none in Python, or taken.</exception>
    public HostFunctions Add(string name, Delegate function) => Add(name, function.Method, function.Target, scope: null);

    /// <param name="scope">Supplies the method's target for each call, in place of <paramref name="target"/>.</param>
    internal HostFunctions Add(string name, MethodInfo method, object? target, HostCallScope? scope)
    {
        string[] parts = name.Split('.');
        if (parts.FirstOrDefault(part => !IsName(part)) is { } wrong)
            throw new ArgumentException($"'{name}' is no name of a function: '{wrong}' is no identifier of Python.", nameof(name));
        string module = parts.Length == 1 ? MainModule : string.Join('.', parts[..^1]);
        if (parts.Length > 1 && LibrarySources.Has(parts[0]))
            throw new ArgumentException($"'{name}' would hide the module {parts[0]} of Python's library.", nameof(name));
        return Add(HostFunction.Of(module, parts[^1], method, target, Json.PropertyNamingPolicy, scope));
    }

    /// <summary>Lets programs call the public methods that a class declares. Where they get an object of it, its fields
    /// are copied, again after each method, and its methods are calls like those of functions.</summary>
    /// <param name="name">What such an object is called in errors and in what is stored.</param>
    /// <param name="find">An object that was stored, or sent to a program of a cluster, is made anew from its fields, and
    /// the method is called on that. This gives the real one instead: <c>copy => carts[copy.Id]</c>.</param>
    /// <exception cref="ArgumentException">The name is taken, or two methods have one.</exception>
    public HostFunctions AddObject<T>(string name, Func<T, T>? find = null)
        where T : class
    {
        _classes.Add(name, new HostClass(name, typeof(T), copy => find is null ? copy : find((T)copy), Json.PropertyNamingPolicy));
        _reader = new ValueReader(Json) { HostClasses = [.. _classes.Values] };
        return this;
    }

    internal HostFunctions Add(HostFunction function)
    {
        if (!_functions.TryAdd($"{function.Module}.{function.Name}", function))
            throw new ArgumentException($"There is a function '{function.Name}' already.", nameof(function));
        return this;
    }

    /// <summary>The qualified names of all functions, such as <c>host.charge</c>, in ordinal order.</summary>
    internal ImmutableArray<string> Names => [.. _functions.Keys];

    /// <summary>As the stub of one module says them.</summary>
    internal string Describe(string module) => Find(module)?.Text ?? "";

    /// <summary>Returns a <c>.pyi</c> file for each module that programs can import from their host.</summary>
    public IEnumerable<PythonModule> GetStubs()
    {
        IEnumerable<PythonModule> own = Modules().Select(name => Find(name)!);
        return AllowsPrograms ? own.Append(new PythonModule(ProgramsModule.Stub, "iridium.pyi")) : own;
    }

    /// <summary>Writes <c>host.pyi</c> and its like into a folder: editors complete and check programs by them, and so does
    /// <c>iridium check</c>.</summary>
    public void WriteStubs(string folder)
    {
        foreach (PythonModule module in GetStubs())
        {
            string file = Path.Combine(folder, module.File);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, module.Text);
        }
    }

    /// <summary>The module of a name, as a stub; null if no function is in it.</summary>
    internal PythonModule? Find(string name)
    {
        if (!Modules().Contains(name)) return null;
        string[] within = [.. from module in Modules() where module.StartsWith(name + ".") && module.LastIndexOf('.') == name.Length select module[(name.Length + 1)..]];
        string path = name.Replace('.', '/');
        return new PythonModule(
            StubWriter.Write(_functions.Values.Where(function => function.Module == name), _classes.Values, within, Json),
            within.Length > 0 ? $"{path}/__init__.pyi" : $"{path}.pyi", within.Length > 0);
    }

    internal ValueReader Reader => ReaderOr(Json);

    /// <summary>The reader that knows the host's classes, if it has any.</summary>
    internal ValueReader ReaderOr(JsonSerializerOptions options) => _reader ?? ValueReader.For(options);

    internal HostFunction? Method(HostObject target, string name) => _classes.GetValueOrDefault(target.Kind)?.Bind(target, name, Writer);

    internal ValueWriter Writer => _writer ??= new ValueWriter(Json);

    internal HostFunction? Function(string name) => _functions.GetValueOrDefault(name);

    /// <summary>Calls a function once there is room.</summary>
    /// <remarks>Unless it may block this thread, it is called on another, and given up after its time like a task.</remarks>
    /// <exception cref="HostException">It failed, and this is what the program may know.</exception>
    /// <exception cref="OperationCanceledException">The program does not wait any more.</exception>
    internal async Task<object?> Call(
        HostFunction function, object?[] arguments, IdempotencyKey key, bool mayBlock, CancellationToken cancellationToken)
    {
        SemaphoreSlim places = _places ?? Interlocked.CompareExchange(ref _places, new SemaphoreSlim(MaxConcurrentCalls), null) ?? _places;
        using CancellationTokenSource? late =
            function.IsAsynchronous || !mayBlock ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken) : null;
        late?.CancelAfter(Timeout);
        if (!places.Wait(0, CancellationToken.None) && !await places.WaitAsync(Timeout, cancellationToken).ConfigureAwait(false))
            throw new HostException($"{function.Name}() had no turn within {Timeout.TotalSeconds} s: the host is busy");
        CancellationToken token = late?.Token ?? cancellationToken;
        Task<object?> call = mayBlock ? function.Call(arguments, key, token)
            : function.IsAsynchronous ? Task.Run(() => function.Call(arguments, key, token), CancellationToken.None)
            : BlockingThreads.Run(() => function.Call(arguments, key, token));
        // Who does not answer in time keeps its place until it does.
        if (call.IsCompleted) places.Release();
        else _ = call.ContinueWith(_ => places.Release(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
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
            throw new HostException($"{function.Name}() did not answer within {Timeout.TotalSeconds} s");
        }
        catch (HostException)
        {
            throw;
        }
        catch (Exception failure)
        {
            Failed?.Invoke(function.Name, failure);
            throw new HostException($"{function.Name}() failed", failure);
        }
    }

    private static bool IsName(string text) => Words.Keyword(text) is null && text.Length > 0
        && !char.IsAsciiDigit(text[0]) && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    /// <summary>All modules that functions are in, and the packages around them.</summary>
    private SortedSet<string> Modules()
    {
        var modules = new SortedSet<string>(StringComparer.Ordinal);
        if (_classes.Count > 0) modules.Add(MainModule);
        foreach (HostFunction function in _functions.Values)
            for (string module = function.Module; module.Length > 0; module = module[..Math.Max(0, module.LastIndexOf('.'))]) modules.Add(module);
        return modules;
    }
}
