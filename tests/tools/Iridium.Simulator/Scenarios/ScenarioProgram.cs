using System.Text;
using Iridium.Actors.Client;
using Iridium.Palladium;

namespace Iridium.Simulator.Scenarios;

/// <summary>
/// A scenario's handle of a program. It turns results and expected failures into parts of an outcome.
/// </summary>
internal sealed class ScenarioProgram(ScenarioRun run, string name, string instanceKey = "")
{
    private static readonly CallOptions Patient = new() { Timeout = Timeout.InfiniteTimeSpan };

    private readonly StringBuilder _followed = new();

    public ProgramHandle Handle => run.Client.GetProgram(name, instanceKey);

    /// <summary>Returns a result as Python prints a simple value, or the kind of a failure.</summary>
    public static async Task<string> OutcomeOf(Task<object?> call)
    {
        try
        {
            return $"{await call ?? "None"}";
        }
        catch (UncaughtException raised)
        {
            return $"Raised {raised.Type}";
        }
        catch (LimitException exceeded)
        {
            return $"Limit {exceeded.Limit}";
        }
        catch (Exception failure) when (failure is IridiumException or PythonException)
        {
            return failure.GetType().Name.Replace("Exception", "", StringComparison.Ordinal);
        }
    }

    /// <summary>Starts a service whose top-level code can fail.</summary>
    public Task<string> TryStartAsync()
    {
        return OutcomeOf(StartAsync());

        async Task<object?> StartAsync()
        {
            await Handle.StartAsync(ScenarioRun.HomeOfPrograms);
            return null;
        }
    }

    public async Task TerminateAsync()
    {
        await run.AllowPassivationAsync();
        await Handle.TerminateAsync();
    }

    /// <summary>Calls a function, without a timeout.</summary>
    public Task<string> CallAsync(string function, params object?[] arguments) =>
        CallAsync(Patient, function, arguments);

    public Task<string> CallWithKeyAsync(string key, string function, params object?[] arguments) =>
        CallAsync(Patient with { IdempotencyKey = key }, function, arguments);

    public async Task<CallId> SendAsync(string function, params object?[] arguments)
    {
        await run.AllowPassivationAsync();
        return await Handle.SendAsync(function, arguments, Patient);
    }

    public Task<string> ResultAsync(CallId call) => OutcomeOf(run.Client.GetResultAsync<object?>(call));

    public Task WriteLinesAsync(params string[] lines) => Task.WhenAll(lines.Select(WriteLineAsync));

    /// <summary>Waits for the program's end, and returns its status and exit code.</summary>
    public async Task<string> ExitAsync()
    {
        await run.AllowPassivationAsync();
        ProgramExit exit = await Handle.WaitForExitAsync();
        return $"{exit.Status} {exit.Code}";
    }

    /// <summary>Waits until failures have been reported, and returns their number and the last of them.</summary>
    public async Task<string> FailuresAsync(int count)
    {
        string stored = "SELECT failures FROM iridium_program WHERE name = $1";
        await run.World.UntilAsync($"'{name}' has {count} failures", () => run.World.Store.Read(stored, name) >= count);
        ProgramDescription description = await Handle.DescribeAsync();
        string last = $"{description.LastFailure?.Function} {description.LastFailure?.Type}".Trim();
        return $"{description.Failures} failed, last {last}";
    }

    /// <summary>Returns what the program has printed, without tracebacks.</summary>
    public async Task<string> OutputAsync() =>
        string.Concat(
            await Handle.ReadOutputAsync().Where(chunk => !chunk.IsError).Select(chunk => chunk.Text).ToListAsync()
        );

    /// <summary>Subscribes to the output, which <see cref="CheckOutputAsync"/> later compares.</summary>
    public async Task FollowOutputAsync()
    {
        await foreach (OutputChunk chunk in Handle.ReadOutputAsync(follow: true).Where(chunk => !chunk.IsError))
            _followed.Append(chunk.Text);
    }

    public async Task CheckOutputAsync()
    {
        string seen = _followed.ToString();
        string output = await OutputAsync();
        run.World.Log.Check(
            output.StartsWith(seen, StringComparison.Ordinal),
            name,
            $"Output that has left stays true, but a subscriber has seen\n{seen}\nand the output is now\n{output}"
        );
    }

    private async Task WriteLineAsync(string line)
    {
        await run.AllowPassivationAsync();
        await Handle.WriteLineAsync(line);
    }

    private async Task<string> CallAsync(CallOptions options, string function, object?[] arguments)
    {
        await run.AllowPassivationAsync();
        string call = $"{function}({string.Join(", ", arguments)})";
        run.World.Log.Write("client", $"calls {call}", name);
        string outcome = await OutcomeOf(Handle.CallAsync<object?>(function, arguments, options));
        run.World.Log.Write("client", $"{call} gives {outcome}", name);
        return outcome;
    }
}
