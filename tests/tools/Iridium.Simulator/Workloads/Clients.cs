using Iridium.Actors.Client;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Makes requests through the nodes' real clients, as applications and operators do.</summary>
internal sealed class Clients(Simulation world)
{
    /// <summary>Returns a node that takes requests, as soon as there is one.</summary>
    /// <param name="failed">A node to avoid if there is another.</param>
    public async Task<SimulatedNode> PickNodeAsync(SimulatedNode? failed = null)
    {
        while (!world.Nodes.Exists(node => node.TakesRequests))
            await world.DelayAsync(0.1, 1);
        List<SimulatedNode> others = world.Nodes.FindAll(node => node.TakesRequests && node != failed);
        return others.Count > 0 ? world.Random.Pick(others) : failed!;
    }

    /// <summary>Waits for an operation of a node.</summary>
    /// <exception cref="NodeUnavailableException">The node has ended first.</exception>
    public static async Task<T> OnAsync<T>(SimulatedNode node, Task<T> operation)
    {
        await Task.WhenAny(operation, node.Process.Ended);
        return node.Process.HasEnded ? throw new NodeUnavailableException($"{node} has ended.") : await operation;
    }

    /// <summary>Returns whether a failure leaves open what has happened, and another attempt may succeed.</summary>
    /// <param name="began">When the first attempt was made.</param>
    public bool IsTransient(Exception failure, TimeSpan began) =>
        failure switch
        {
            IridiumTimeoutException or StoreUnavailableException or NodeUnavailableException => true,
            QuotaExceededException => true,
            // A placement can read a row before a rewind, and its code after it.
            ProgramFaultedException => world.HasQuarantined || MayHaveMetRewind(began),
            ProgramEndedException or CallNotFoundException => MayHaveMetRewind(began),
            _ => false,
        };

    /// <summary>Until it renews its lease, a node can pass calls to programs that a rewind has taken back.</summary>
    private bool MayHaveMetRewind(TimeSpan began) => world.Store.MayHaveLost(began - Settings.Lease);

    /// <summary>Repeats an idempotent operation on any node until it succeeds.</summary>
    /// <param name="program">The program that the operation is about, if any.</param>
    /// <param name="what">The operation, for the trace.</param>
    public async Task<T> RetryAsync<T>(string? program, string what, Func<SimulatedNode, Task<T>> operation)
    {
        TimeSpan began = world.Timeline.Now;
        var result = new TaskCompletionSource<T>();
        _ = world.Start($"for {what}{(program is null ? "" : $" of '{program}'")}", async () =>
        {
            // Each attempt on a node without the store takes seconds, so bad luck alone could outlast the recovery.
            SimulatedNode? node = null;
            while (!result.Task.IsCompleted)
            {
                node = await PickNodeAsync(failed: node);
                await AttemptAsync(node);
            }
        });
        return await result.Task;

        async Task AttemptAsync(SimulatedNode node)
        {
            world.Log.Write($"{node}", $"begins {what}", program);
            try
            {
                T value = await OnAsync(node, WithDeadlineAsync(node));
                world.Log.Write($"{node}", $"completes {what}", program);
                result.SetResult(value);
            }
            catch (Exception failure) when (IsTransient(failure, began))
            {
                world.Log.Write($"{node}", $"fails {what}: {failure.GetType().Name}", program);
                await world.DelayAsync(0.01, 1);
            }
            catch (Exception failure)
            {
                result.SetException(failure);
            }
        }

        // Some operations wait for their node's store without a limit, so a client has one of its own.
        async Task<T> WithDeadlineAsync(SimulatedNode node)
        {
            Task<T> attempt = operation(node);
            await Task.WhenAny(attempt, world.Timeline.DelayAsync(TimeSpan.FromSeconds(20)));
            return attempt.IsCompleted ? await attempt : throw new IridiumTimeoutException("The client has given up.");
        }
    }

    /// <inheritdoc cref="RetryAsync{T}"/>
    public Task RepeatAsync(string? program, string what, Func<SimulatedNode, Task> operation) =>
        RetryAsync(program, what, async node =>
        {
            await operation(node);
            return true;
        });

    /// <summary>Calls a function exactly once, with an idempotency key.</summary>
    public Task<T> CallOnceAsync<T>(ProgramId program, string function, params object?[] arguments)
    {
        var options = new CallOptions { IdempotencyKey = world.Items.Next(), Timeout = world.Random.Between(2, 15) };
        return RetryAsync(program.Name, $"{function}({string.Join(", ", arguments)})", node =>
            HandleOf(node, program).CallAsync<T>(function, arguments, options)
        );
    }

    public Task DeployAsync(string tenant, string name, string source, DeployOptions? options = null) =>
        RepeatAsync(null, $"the deploy of {name}", node =>
            node.Client.ForTenant(tenant).DeployAsync(name, new ProgramSource(source, $"{name}.py"), options)
        );

    public static ProgramHandle HandleOf(SimulatedNode node, ProgramId program) =>
        node.Client.ForTenant(program.Tenant).GetProgram(program);

    /// <summary>Acts as the operator who resumes programs that crashes have had quarantined. It never ends.</summary>
    public async Task ResumeQuarantinedAsync()
    {
        while (true)
        {
            await world.DelayAsync(2, 5);
            foreach (ProgramId program in world.HasQuarantined ? world.Store.ListFaulted() : [])
            {
                SimulatedNode node = await PickNodeAsync();
                world.Log.Write($"{node}", "resumes it", program.Name);
                _ = HandleOf(node, program).ResumeAsync();
            }
        }
    }
}
