using System.Globalization;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Palladium;

namespace Iridium.Node.Shell;

/// <summary>Executes the requests of one session with the public API of Iridium.Actors.</summary>
internal sealed class RequestHandler(
    IridiumClient client,
    IridiumCluster cluster,
    PromptEvaluator prompt,
    ISourceFiles files,
    ShellOptions options
)
{
    /// <summary>The number of named programs that a list shows. A tenant can have millions.</summary>
    public const int PageSize = 100;

    private HistoryDebugger? _debugger;

    public async Task<ShellReply> ExecuteAsync(ShellRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await DispatchAsync(request, cancellationToken);
        }
        catch (Exception error)
            when (error is IridiumException or PythonException or ArgumentException or FormatException)
        {
            return new ShellReply.Failed(error);
        }
    }

    /// <summary>Lists the scripts of all nodes and the first page of named programs.</summary>
    /// <param name="storeTimeout">
    /// How long to wait for the named programs, which a node that has not joined yet cannot list.
    /// </param>
    public static async Task<ShellReply.Programs> ListAsync(
        IridiumClient client,
        IridiumCluster cluster,
        TimeSpan storeTimeout,
        CancellationToken cancellationToken
    )
    {
        Task<ScriptList> listing = client.ListScriptsAsync(cancellationToken);
        ProgramDescription[] named = [];
        string? storeError = null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(storeTimeout);
        try
        {
            named = await client.ListProgramsAsync(null, timeout.Token).Take(PageSize + 1).ToArrayAsync(timeout.Token);
        }
        catch (Exception error)
            when (error is IridiumException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            storeError =
                error is IridiumException ? error.Message : cluster.Status.Reason ?? "the store did not reply in time";
        }
        ScriptList scripts = await listing;
        return new ShellReply.Programs(
            [.. scripts.Scripts, .. named.Take(PageSize)],
            named.Length > PageSize,
            scripts.UnresponsiveNodes,
            storeError,
            DateTimeOffset.UtcNow
        );
    }

    private async Task<ShellReply> DispatchAsync(ShellRequest request, CancellationToken token) =>
        request switch
        {
            ShellRequest.ReadFile read => new ShellReply.FileRead(await files.Read(read.Path, options.MaxFileBytes)),
            ShellRequest.ViewVm view => new ShellReply.VmViewed(await prompt.ViewAsync(view.Part, token)),
            ShellRequest.ClearVm clear => await prompt.ClearAsync(clear.Part, token)
                ? new ShellReply.Done()
                : new ShellReply.VmBusy(),
            ShellRequest.Spawn spawn => await SpawnAsync(spawn, token),
            ShellRequest.Start start => await StartAsync(start, token),
            // The list itself may wait for unresponsive nodes for one ListTimeout.
            ShellRequest.ListPrograms => await ListAsync(client, cluster, 3 * options.Host.ListTimeout, token),
            ShellRequest.Attach attach => new ShellReply.Found(
                await (await ResolveAsync(attach.Program, token)).DescribeAsync(token)
            ),
            ShellRequest.WriteLine write => await DoneAsync(
                (await ResolveAsync(write.Program, token)).WriteLineAsync(write.Line, token)
            ),
            ShellRequest.Move move => await DoneAsync(
                (await ResolveAsync(move.Program, token)).MoveAsync(move.Node, token)
            ),
            ShellRequest.Kill kill => await KillAsync(await ResolveAsync(kill.Program, token), kill.All, token),
            ShellRequest.Inspect inspect => await InspectAsync(
                await ResolveAsync(inspect.Program, token),
                inspect.TraceInstructions,
                token
            ),
            ShellRequest.OpenHistory open => await OpenHistoryAsync(open.Program, token),
            ShellRequest.HistoryCommand command => new ShellReply.History(
                command.Program,
                _debugger!.Execute(command.Line, token)
            ),
            ShellRequest.Drain drain => await DoneAsync(cluster.DrainAsync(drain.Node, token)),
            ShellRequest.StartCluster => new ShellReply.Joined(await cluster.StartClusterAsync(token)),
            ShellRequest.JoinCluster join => new ShellReply.Joined(
                await cluster.JoinAsync(join.Host, join.Port, token)
            ),
            ShellRequest.ListMembers => new ShellReply.Members(await cluster.GetMembersAsync(token)),
            _ => throw new ArgumentOutOfRangeException(nameof(request), request, null),
        };

    private static async Task<ShellReply> DoneAsync(Task operation)
    {
        await operation;
        return new ShellReply.Done();
    }

    /// <summary>
    /// <c>node2/3</c> is a script if <c>node2</c> is a member, and otherwise instance 3 of the deployment <c>node2</c>.
    /// </summary>
    private async Task<ProgramHandle> ResolveAsync(string program, CancellationToken token)
    {
        int slash = program.IndexOf('/');
        string node = slash < 0 ? cluster.Alias : program[..slash];
        bool isScript =
            long.TryParse(program.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            && number > 0
            && (node == cluster.Alias || (await cluster.GetMembersAsync(token)).Any(member => member.Alias == node));
        return client.GetProgram(
            isScript ? ProgramId.ForScript(client.Tenant, node, number) : ProgramId.Parse(client.Tenant, program)
        );
    }

    private async Task<ShellReply> SpawnAsync(ShellRequest.Spawn spawn, CancellationToken token)
    {
        bool isNew = spawn.Options.Name is not { } name || !await ExistsAsync(client.GetProgram(name), token);
        ProgramHandle program = await client.SpawnAsync(spawn.Image, spawn.Options, token);
        return new ShellReply.Spawned(program.Id, spawn.Image.File, isNew);
    }

    private async Task<ShellReply> StartAsync(ShellRequest.Start start, CancellationToken token)
    {
        Deployment deployment = await client.DeployAsync(start.Name, start.Source, start.Options, token);
        ProgramHandle singleton = client.GetProgram(start.Name);
        bool isFirst = deployment is { IsNew: true, Version: 1 },
            isNew = isFirst || !await ExistsAsync(singleton, token);
        try
        {
            await singleton.StartAsync(start.Node, token);
        }
        catch (PythonException) when (isFirst)
        {
            // A module that never started leaves nothing behind.
            await client.DeleteDeploymentAsync(start.Name, token);
            throw;
        }
        return new ShellReply.Started(deployment, singleton.Id, isNew);
    }

    private async Task<ShellReply> KillAsync(ProgramHandle program, bool all, CancellationToken token)
    {
        ProgramId id = program.Id;
        if (id.Node is not null)
        {
            await program.TerminateAsync(token);
            return new ShellReply.Terminated(id);
        }
        bool isSingleton = id.Key.Length == 0;
        if (all && !isSingleton)
            throw new ArgumentException($"--all takes the name of a deployment: !kill {id.Deployment} --all");
        bool existed = await program.DeleteAsync(token);
        bool isKept =
            isSingleton
            && !all
            && await client.ListProgramsAsync(new ProgramQuery { Deployment = id.Deployment }, token).AnyAsync(token);
        if (isSingleton && !isKept)
            existed |= await client.DeleteDeploymentAsync(id.Deployment, token);
        if (existed)
            return new ShellReply.Deleted(id, isKept);
        throw new ProgramNotFoundException(
            isKept ? Texts.DeploymentHasInstances(id.Name) : $"There is no program {id}."
        );
    }

    private static async Task<ShellReply> InspectAsync(
        ProgramHandle program,
        int traceInstructions,
        CancellationToken token
    )
    {
        ProgramDescription description = await program.DescribeAsync(token);
        // These cannot be activated, but their status and last failure are what the user is looking for.
        bool cannotBeActivated =
            description.HasEnded
            || description.Status is ProgramStatus.Faulted or ProgramStatus.Stalled or ProgramStatus.Suspended;
        if (cannotBeActivated)
            return new ShellReply.Inspected(description, null);
        ProgramInspection inspection = await program.InspectAsync(traceInstructions, token);
        return new ShellReply.Inspected(inspection.Description, inspection);
    }

    private async Task<ShellReply> OpenHistoryAsync(string program, CancellationToken token)
    {
        IProgramHistory history = await (await ResolveAsync(program, token)).OpenHistoryAsync(token);
        token.ThrowIfCancellationRequested();
        var debugger = _debugger = new HistoryDebugger(program, history);
        return new ShellReply.History(program, debugger.Start());
    }

    private static async Task<bool> ExistsAsync(ProgramHandle program, CancellationToken token)
    {
        try
        {
            await program.DescribeAsync(token);
            return true;
        }
        catch (ProgramNotFoundException)
        {
            return false;
        }
    }
}
