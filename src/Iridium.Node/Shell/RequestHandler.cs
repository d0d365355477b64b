using System.Globalization;
using Iridium.Actors;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Node.Options;
using Iridium.Runtime.Debugger;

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
    private HistoryDebugger? _debugger;

    public async Task<ShellReply> ExecuteAsync(ShellRequest request, CancellationToken token)
    {
        AuditScope.Current = new AuditScope("shell");
        return await DispatchAsync(request, token);
    }

    private async Task<ShellReply> DispatchAsync(ShellRequest request, CancellationToken token) =>
        request switch
        {
            ShellRequest.ReadFile read => new ShellReply.FileRead(files.Read(read.Path, options.MaxFileBytes)),
            ShellRequest.ViewVm view => new ShellReply.VmViewed(await prompt.ViewAsync(view.Part, token)),
            ShellRequest.ClearVm clear => await prompt.ClearAsync(clear.Part, token)
                ? new ShellReply.Done()
                : new ShellReply.VmBusy(),
            ShellRequest.Spawn spawn => await SpawnAsync(spawn, token),
            ShellRequest.Attach attach => new ShellReply.Found(
                await (await ResolveAsync(attach.Program, token)).DescribeAsync(token)
            ),
            ShellRequest.WriteLine write => await DoneAsync(
                (await ResolveAsync(write.Program, token)).WriteLineAsync(write.Line, token)
            ),
            ShellRequest.Move move => await DoneAsync(
                (await ResolveAsync(move.Program, token)).MoveAsync(move.Node, token)
            ),
            ShellRequest.Kill kill => await DoneAsync((await ResolveAsync(kill.Program, token)).TerminateAsync(token)),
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

    private static async Task<ShellReply> InspectAsync(
        ProgramHandle program,
        int traceInstructions,
        CancellationToken token
    )
    {
        ProgramDescription description = await program.DescribeAsync(token);
        // These cannot be activated, but their status is what the user is looking for.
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
        HistoryHandle history = await (await ResolveAsync(program, token)).OpenHistoryAsync(token);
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
