using System.Globalization;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Line">A line for <c>input()</c>, without a line terminator.</param>
/// <param name="Close">Whether the input ends after it.</param>
internal sealed record ProgramInput(string? Line = null, bool Close = false);

/// <param name="Node">A node's alias. The routes for leaving and downing also take its address.</param>
internal sealed record NodeRequest(string Node);

/// <param name="To">An entry number, an ISO 8601 time, or <c>before-upgrade</c>.</param>
internal sealed record RestoreRequest(string To);

/// <param name="Call">The id of the failed call; null for the program's latest failure.</param>
/// <param name="DryRun">Whether to try it on a copy, and change nothing.</param>
/// <param name="Waiting">Whether to move a call that still waits to the current version.</param>
/// <param name="RepeatStep">Whether a step may be made anew although it has done something.</param>
internal sealed record RetryRequest(
    string? Call = null,
    bool DryRun = false,
    bool Waiting = false,
    bool RepeatStep = false
);

/// <param name="Dismissed">The number of failures that were open.</param>
internal sealed record Dismissal(long Dismissed);

/// <summary>
/// Inspects and manages programs. The segment <c>-</c> separates a program's name, whose key is optional, from
/// the action.
/// </summary>
internal static class ProgramRoutes
{
    private const string Program = "/programs/{deployment}[/{key}]";

    private static readonly ApiParameter Offset = new("offset", "integer", "The first UTF-16 code unit to read.");
    private static readonly ApiParameter Follow = new(
        "follow",
        "boolean",
        "Whether to wait for more output until the program ends."
    );
    private static readonly ApiParameter Skip = new(
        "skip",
        "boolean",
        "Whether to fail the call that caused the quarantine instead of running it again."
    );

    private static readonly ApiParameter RetryKey = new(
        "Idempotency-Key",
        "string",
        "A retry with the same key is made once.",
        IsHeader: true
    );

    public static ApiRoute[] All =>
        [
            Get("listScripts", "/scripts", IridiumRoles.Read)
                .WithSummary("Lists the unnamed scripts of all nodes.")
                .Returns(request => request.Client.ListScriptsAsync(request.Cancellation)),
            Get("describeProgram", Program, IridiumRoles.Read)
                .WithSummary("Describes a program without activating it.")
                .Returns(async request => await (await FindAsync(request)).DescribeAsync(request.Cancellation)),
            Get("getVariables", $"{Program}/-/variables", IridiumRoles.Read)
                .WithSummary("Returns the variables of a program's main module. This activates it.")
                .Returns(async request => await (await FindAsync(request)).GetVariablesAsync(request.Cancellation)),
            Get("getHistory", $"{Program}/-/history", IridiumRoles.Read)
                .WithSummary("Lists a durable program's calls, timers, host calls and upgrades, the latest first.")
                .WithParameters(Page.After, Page.Limit)
                .AsCostly()
                .Returns(async request => await TimelinePages.ReadAsync(request, await FindAsync(request))),
            Get("readOutput", $"{Program}/-/output", IridiumRoles.Read)
                .WithSummary("Streams what a program printed, as 'output' events.")
                .WithParameters(Offset, Follow, EventStream.LastEventId)
                .Streams<OutputChunk>(ReadOutputAsync),
            Post("writeInput", $"{Program}/-/input", IridiumRoles.Call)
                .WithSummary("Gives a script a line of input, or ends its input.")
                .AsTraffic()
                .Runs<ProgramInput>(WriteInputAsync),
            Post("startProgram", $"{Program}/-/start", IridiumRoles.Call)
                .WithSummary("Creates an instance unless it exists, and waits for its top-level code.")
                .Runs(async request => await (await FindAsync(request)).StartAsync(node: null, request.Cancellation)),
            Post("moveProgram", $"{Program}/-/move", IridiumRoles.Admin)
                .WithSummary("Moves a durable program to a node.")
                .AsClusterWide()
                .Runs<NodeRequest>(MoveAsync),
            Post("resumeProgram", $"{Program}/-/resume", IridiumRoles.Operate)
                .WithSummary("Lets a faulted program run again.")
                .WithParameters(Skip)
                .Runs(async request =>
                    await (await FindAsync(request)).ResumeAsync(request.Flag(Skip), request.Cancellation)
                ),
            Post("dismissFailures", $"{Program}/-/dismiss", IridiumRoles.Operate)
                .WithSummary("Marks a service's open failures as dealt with, so that it is no longer failed.")
                .Returns(DismissAsync),
            Post("retryCall", $"{Program}/-/retry", IridiumRoles.Operate)
                .WithSummary(
                    "Resumes a failed, cancelled or waiting call on the current version, without repeating its effects."
                )
                .WithParameters(RetryKey)
                .AsCostly()
                .Accepts<RetryRequest>()
                .Returns(RetryAsync),
            Post("restoreProgram", $"{Program}/-/restore", IridiumRoles.Admin)
                .WithSummary(
                    "Returns a durable program's code and state to a point in its history. Unfinished runs that began "
                        + "later are cancelled, and the tasks and timers of runs that have ended are dropped."
                )
                .AsCostly()
                .Returns<RestoreRequest, ProgramDescription>(RestoreAsync),
            Post("terminateProgram", $"{Program}/-/terminate", IridiumRoles.Admin)
                .WithSummary("Stops a program for good, and keeps its data.")
                .Runs(async request => await (await FindAsync(request)).TerminateAsync(request.Cancellation)),
            Delete("deleteProgram", Program, IridiumRoles.Admin)
                .WithSummary("Deletes a program with its data, and the programs that it has started without names.")
                .Runs(DeleteAsync),
        ];

    private static async Task<Dismissal> DismissAsync(ApiRequest request)
    {
        ProgramHandle program = await FindAsync(request);
        long dismissed = await program.DismissFailuresAsync(request.Cancellation);
        return new Dismissal(dismissed);
    }

    private static async Task<RetryResult> RetryAsync(ApiRequest request)
    {
        RetryRequest body = await request.ReadAsync(whenEmpty: new RetryRequest());
        CallId? call = null;
        if (body.Call is not null && !CallId.TryParse(body.Call, out call))
            throw ApiProblem.BadRequest(
                "'call' is not a call id. Pass the whole id, or omit it for the latest failure."
            );
        var options = new RetryOptions
        {
            Call = call,
            Waiting = body.Waiting,
            RepeatStep = body.RepeatStep,
            DryRun = body.DryRun,
            IdempotencyKey = request.Text(RetryKey),
        };
        return await (await FindAsync(request)).RetryAsync(options, request.Cancellation);
    }

    private static async Task ReadOutputAsync(ApiRequest request)
    {
        long offset = request.Number(EventStream.LastEventId, 0, long.MaxValue)
            ?? request.Number(Offset, 0, long.MaxValue)
            ?? 0;
        bool follow = request.Flag(Follow);
        ProgramHandle program = await FindAsync(request);
        // Once the stream has begun, a missing program can no longer be a 404.
        await program.DescribeAsync(request.Cancellation);
        await EventStream.WriteAsync(
            request,
            "output",
            cancellation => program.ReadOutputAsync(offset, follow, cancellation),
            chunk => chunk.End
        );
    }

    private static async Task WriteInputAsync(ApiRequest request, ProgramInput input)
    {
        if (input is { Line: null, Close: false })
            throw ApiProblem.BadRequest("The body must have 'line', 'close': true, or both.");
        ProgramHandle program = await FindAsync(request);
        if (input.Line is { } line)
            await program.WriteLineAsync(line, request.Cancellation);
        if (input.Close)
            await program.CloseInputAsync(request.Cancellation);
    }

    private static async Task MoveAsync(ApiRequest request, NodeRequest target) =>
        await (await FindAsync(request)).MoveAsync(target.Node, request.Cancellation);

    private static async Task<ProgramDescription> RestoreAsync(ApiRequest request, RestoreRequest body)
    {
        RestorePoint point = RestorePoint.Parse(body.To);
        ProgramHandle program = await FindAsync(request);
        await program.RestoreAsync(point, request.Cancellation);
        return await program.DescribeAsync(request.Cancellation);
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        ProgramHandle program = await FindAsync(request);
        if (program.Id.Node is null)
        {
            var waiting = new EventQuery { Program = program.Id.Name };
            EventRoutes.ReportCancelled(
                request,
                await request.Client.CountWaitingEventsAsync(waiting, request.Cancellation)
            );
        }
        if (!await program.DeleteAsync(request.Cancellation))
            throw ApiProblem.NotFound($"There is no program '{program.Id}'.");
    }

    /// <summary><c>node2/3</c> is an unnamed script if <c>node2</c> is a node's alias and not a deployment.</summary>
    public static async Task<ProgramHandle> FindAsync(ApiRequest request)
    {
        string name = request.Segment("deployment");
        string key = request.Segment("key");
        ProgramHandle named = request.Client.GetProgram(name, key);
        if (!long.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out long number) || number == 0)
            return named;
        var cluster = request.Context.RequestServices.GetRequiredService<IridiumCluster>();
        bool isUnknown =
            name != cluster.Alias
            && !(await cluster.GetMembersAsync(request.Cancellation)).Any(member => member.Alias == name);
        if (isUnknown)
            return named;
        try
        {
            if (await request.Client.GetDeploymentAsync(name, request.Cancellation) is not null)
                return named;
        }
        catch (StoreUnavailableException)
        {
            // Unnamed scripts need no store.
        }
        return request.Client.GetProgram(ProgramId.ForScript(request.Client.Tenant, name, number));
    }
}
