using Akka.Configuration;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Actors.Engine.Activations;
using Iridium.Node.Terminal;
using Iridium.Runtime.Debugger;
using Iridium.Vm.Execution;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Programs;

/// <summary>How a <see cref="HostedScript"/> ended.</summary>
/// <param name="Exit"><see langword="null"/> if it was interrupted or ran out of fuel.</param>
/// <param name="Fuel">The fuel of the script and of the programs that it started.</param>
/// <param name="DroppedTimers">The timers that had not fired, earliest first.</param>
internal sealed record HostedOutcome(ProgramExit? Exit, long Fuel, IReadOnlyList<ProgramTimer> DroppedTimers);

/// <summary>
/// Runs a script that imports <c>iridium</c> on a private node in this process, without a cluster or a database file.
/// </summary>
/// <param name="config">The user's configuration file.</param>
/// <param name="maxFuel">
/// The fuel that all programs may use together. It is checked periodically, so they can exceed it slightly.
/// </param>
internal sealed class HostedScript(ConsoleHost console, Config config, long maxFuel) : IProgramOutputSink
{
    private const string AkkaSettings = """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off }
        }
        """;

    /// <summary>Bounds the recorded history, which stays in memory because there is no database file.</summary>
    private const int MaxRecordedBytes = 256 << 20;

    /// <summary>Kept short, because polling delays the script's exit and the check of its fuel.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly TaskCompletionSource _outputLost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _fuel;

    /// <remarks>Many packages import <c>urllib.request</c> and never use it, so that counts only with hosts.</remarks>
    public static bool IsNeededFor(Vm.Image.VerifiedImage image, Config? config) =>
        Palladium.PythonListing.Imports(image, "iridium")
        || (
            config?.GetString("iridium.modules.http.allowed-hosts") is { Length: > 0 }
            && Palladium.PythonListing.Imports(image, "iridium.http")
        );

    /// <exception cref="IOException">The output cannot be written.</exception>
    public async Task<HostedOutcome> RunAsync(ProgramImage image, SpawnOptions options, CancellationToken interrupted)
    {
        using IHost host = BuildHost();
        await host.StartAsync(CancellationToken.None);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        try
        {
            var client = host.Services.GetRequiredService<IridiumClient>();
            Task<HostedOutcome> run = RunAsync(client, image, options, stop.Token);
            await await Task.WhenAny(run, _outputLost.Task);
            return await run;
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            return new HostedOutcome(null, _fuel, []);
        }
        finally
        {
            await stop.CancelAsync();
            await host.StopAsync(CancellationToken.None);
        }
    }

    /// <summary>
    /// Runs the script as a durable one, until it ends or is interrupted, and lends its whole history to a function.
    /// </summary>
    /// <param name="use">Receives the history, and the exit unless the script was interrupted.</param>
    public async Task<T> RecordAsync<T>(
        ProgramImage image,
        IReadOnlyList<string> arguments,
        Func<HistoryHandle, ProgramExit?, T> use,
        CancellationToken interrupted
    )
    {
        using IHost host = BuildHost(options => options.Store.MaxHistoryBytes = MaxRecordedBytes);
        await host.StartAsync(CancellationToken.None);
        try
        {
            ProgramHandle script = await host
                .Services.GetRequiredService<IridiumClient>()
                .SpawnAsync(image, new SpawnOptions { Name = "main", Arguments = arguments }, CancellationToken.None);
            Task<ProgramExit> exiting = FeedInputAsync(script, interrupted);
            await ((Task)exiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ProgramExit? exit = exiting.IsCanceled ? null : await exiting;
            HistoryHandle history = await script.OpenHistoryAsync(CancellationToken.None);
            if (exit is null)
                await script.DeleteAsync(CancellationToken.None);
            return use(history, exit);
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }

    public void Write(ProgramId program, OutputChunk chunk)
    {
        try
        {
            console.Perform([new VmEffect.Print(chunk.Text) { IsError = chunk.IsError }]);
            console.Flush();
        }
        catch (IOException lost)
        {
            // A closed pipe ends the run; it is not a failure of the program that printed.
            _outputLost.TrySetException(lost);
        }
    }

    private IHost BuildHost(Action<IridiumOptions>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder
            .Services.AddSingleton<IHostLifetime, UnattendedLifetime>()
            .AddSingleton<IProgramOutputSink>(this)
            .AddIridium(options =>
            {
                options.ReadHocon(config);
                options.Node.Alias = "main";
                // A local command runs its user's own file, with that user's rights.
                options.Isolation = new IsolationOptions { Default = $"{TenantIsolation.InProcess}" };
                options.Vm.Output.Rate = int.MaxValue;
                options.Vm.Output.Burst = int.MaxValue;
                configure?.Invoke(options);
            })
            .UseInMemoryStore();
        builder.Services.AddAkka("iridium", akka => akka.AddHocon(AkkaSettings, HoconAddMode.Prepend).WithIridium());
        return builder.Build();
    }

    private async Task<HostedOutcome> RunAsync(
        IridiumClient client,
        ProgramImage image,
        SpawnOptions options,
        CancellationToken token
    )
    {
        ProgramHandle script = await client.SpawnAsync(image, options, token);
        Task<ProgramExit> exiting = FeedInputAsync(script, token);
        // Without a fuel limit there is nothing to poll for while the script runs.
        if (maxFuel == long.MaxValue)
            await exiting;
        (long Fuel, long Calls)? idleAt = null;
        while (true)
        {
            ProgramExit? exit = exiting.IsCompleted ? await exiting : null;
            if (exit is { Status: not ProgramStatus.Completed })
                return new HostedOutcome(exit, exit.Fuel, []);
            ProgramDescription[] programs =
            [
                await script.DescribeAsync(token),
                .. await client.ListProgramsAsync(null, token).ToArrayAsync(token),
            ];
            _fuel = programs.Sum(program => program.Fuel);
            (long Fuel, long Calls) progress = (_fuel, programs.Sum(program => program.Calls));
            if (_fuel >= maxFuel)
                return new HostedOutcome(null, _fuel, []);
            // A listing is not atomic: a call can move from a program that is not yet listed to one that already is.
            bool isIdle = exit is not null && programs.All(IsIdle);
            if (isIdle && idleAt == progress)
                return new HostedOutcome(exit, _fuel, await TimersAsync(client, programs, token));
            idleAt = isIdle ? progress : null;
            await Task.Delay(PollInterval, token);
        }
    }

    private static bool IsIdle(ProgramDescription program) =>
        program.HasEnded
        || program.Status == ProgramStatus.Faulted
        || program is { Pending: 0, Status: ProgramStatus.Idle or ProgramStatus.Waiting or ProgramStatus.Failed }
            && !(program.NextWakeUp <= DateTimeOffset.UtcNow);

    private static async Task<ProgramTimer[]> TimersAsync(
        IridiumClient client,
        ProgramDescription[] programs,
        CancellationToken token
    )
    {
        var timers = new List<ProgramTimer>();
        foreach (ProgramDescription program in programs.Where(one => one is { NextWakeUp: not null, HasEnded: false }))
            timers.AddRange((await client.GetProgram(program.Id).InspectAsync(0, token)).Timers);
        return [.. timers.OrderBy(timer => timer.Due)];
    }

    private async Task<ProgramExit> FeedInputAsync(ProgramHandle script, CancellationToken token)
    {
        await foreach (IProgramUpdate update in script.SubscribeAsync(long.MaxValue, token))
        {
            if (update is ProgramExited exited)
                return exited.Exit;
            if (update is not InputRequested)
                continue;
            string? line = await Task.Run(() => console.ReadLine(token), token);
            await (line is null ? script.CloseInputAsync(token) : script.WriteLineAsync(line, token));
        }
        return await script.WaitForExitAsync(token);
    }
}
