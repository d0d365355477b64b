using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Runtime;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Workers;

/// <summary>Starts the processes of a node's workers. It is thread-safe.</summary>
/// <remarks>
/// Linux kills a worker when the thread that started it ends, so all are started by one thread that lives as long as
/// the node.
/// </remarks>
internal sealed class WorkerLauncher(string configuredPath, ILogger? logger = null) : IDisposable
{
    private const string ExtractionVariable = "DOTNET_BUNDLE_EXTRACT_BASE_DIR";

    /// <summary>
    /// The only variables of the node that a worker inherits. It needs them to find .NET and the system's libraries.
    /// </summary>
    private static readonly string[] InheritedVariables =
    [
        "DOTNET_ROOT",
        "DOTNET_ROOT_X64",
        "DOTNET_ROOT_ARM64",
        "DOTNET_ROLL_FORWARD",
        ExtractionVariable,
        "LD_LIBRARY_PATH",
        "SystemRoot",
    ];

    private readonly BlockingCollection<Action> _starts = [];
    private Thread? _thread;
    private bool _hasTriedNative;

    /// <summary>The native worker's executable; null if there is none, or once it has failed its trial.</summary>
    public string? NativePath { get; set; } = configuredPath.Length == 0 ? NativeWorker.Find() : null;

    /// <summary>Lets a test change how a worker is started.</summary>
    public Action<ProcessStartInfo>? Starting { get; set; }

    /// <exception cref="InvalidOperationException">The application has no way to start a worker.</exception>
    public Task<Process> StartAsync(WorkerSettings settings)
    {
        var started = new TaskCompletionSource<Process>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_starts)
        {
            if (_thread is null)
            {
                _thread = new Thread(Run) { Name = "iridium-launcher", IsBackground = true };
                _thread.UnsafeStart();
            }
            _starts.Add(() =>
            {
                try
                {
                    started.SetResult(Start(settings));
                }
                catch (Exception failure)
                {
                    started.SetException(failure);
                }
            });
        }
        return started.Task;
    }

    public void Dispose() => _starts.CompleteAdding();

    /// <summary>
    /// Returns the <c>dotnet</c> command that this application runs on; null if it is self-contained.
    /// </summary>
    private static string? FindDotNet()
    {
        // A shared runtime is in shared/Microsoft.NETCore.App/VERSION, below the command.
        var runtime = new DirectoryInfo(RuntimeEnvironment.GetRuntimeDirectory());
        if (runtime.Parent is not { Name: "Microsoft.NETCore.App", Parent.Parent: { } root })
            return null;
        string command = Path.Combine(root.FullName, OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet");
        return File.Exists(command) ? command : null;
    }

    /// <summary>
    /// Returns the application's <c>runtimeconfig.json</c>, which selects the same .NET for a worker.
    /// </summary>
    private static string? FindRuntimeConfig()
    {
        string dependencies = (AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string ?? "").Split(';')[0];
        string file = dependencies.Replace(".deps.json", ".runtimeconfig.json", StringComparison.Ordinal);
        return file != dependencies && File.Exists(file) ? file : null;
    }

    private void Run()
    {
        foreach (Action start in _starts.GetConsumingEnumerable())
            start();
    }

    private Process Start(WorkerSettings settings)
    {
        settings = settings with { IsNative = settings.IsNative && CanStartNative(settings) };
        return Process.Start(Describe(settings))!;
    }

    private bool CanStartNative(WorkerSettings settings)
    {
        if (NativePath is { } path && !_hasTriedNative && NativeWorker.FindProblem(Describe(settings)) is { } problem)
        {
            logger?.NativeWorkerUnusable(path, Log.Escape(problem));
            NativePath = null;
        }
        _hasTriedNative = true;
        return NativePath is not null;
    }

    private ProcessStartInfo Describe(WorkerSettings settings)
    {
        var start = new ProcessStartInfo
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            CreateNoWindow = true,
            WorkingDirectory = AppContext.BaseDirectory,
        };
        // A worker ends when its input closes, but one that hangs would not. On Linux, its confinement sees to that.
        if (OperatingSystem.IsWindows())
            start.KillOnParentExit = true;
        start.Environment.Clear();
        // A self-extracting application has unpacked itself there. Its worker gets neither HOME nor TEMP, and so would
        // look for the home of a user who may have none.
        string? home = OperatingSystem.IsWindows() ? Path.GetTempPath() : Environment.GetEnvironmentVariable("HOME");
        if (!string.IsNullOrEmpty(home))
            start.Environment[ExtractionVariable] = Path.GetFullPath(Path.Combine(home, ".net"));
        foreach (string name in InheritedVariables)
        {
            if (Environment.GetEnvironmentVariable(name) is { } value)
                start.Environment[name] = value;
        }
        foreach ((string name, string value) in settings.ToEnvironment())
            start.Environment[name] = value;
        if (settings.IsNative)
            NativeWorker.Choose(start, NativePath!);
        else
            ChooseProgram(start);
        Starting?.Invoke(start);
        return start;
    }

    private void ChooseProgram(ProcessStartInfo start)
    {
        System.Reflection.Assembly runtime = typeof(WorkerProgram).Assembly;
        bool canRunAssembly = configuredPath.Length == 0 && runtime.Location.Length > 0;
        if (canRunAssembly && (FindDotNet(), FindRuntimeConfig()) is ({ } dotnet, { } config))
        {
            start.FileName = dotnet;
            foreach (string argument in (string[])["exec", "--runtimeconfig", config, runtime.Location])
                start.ArgumentList.Add(argument);
            return;
        }
        // Without the hook, the executable would run the application's own Main, with a worker's input.
        bool supportsHooks = !AppContext.TryGetSwitch("System.StartupHookProvider.IsSupported", out bool isOn) || isOn;
        if (configuredPath.Length == 0 && !supportsHooks)
        {
            throw new InvalidOperationException(
                "this application has neither a dotnet command nor startup hooks. "
                    + "Set StartupHookSupport to true in its project, "
                    + "or set iridium.isolation.worker-path to an application that has Iridium.Runtime and "
                    + "startup hooks"
            );
        }
        start.FileName = configuredPath.Length > 0 ? configuredPath : Environment.ProcessPath!;
        start.Environment["DOTNET_STARTUP_HOOKS"] = runtime.GetName().Name;
    }
}
