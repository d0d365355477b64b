using System.Threading.Channels;
using Iridium.AspNetCore.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

internal sealed record CellBody
{
    public required string Code { get; init; }
}

/// <summary>One event of a streamed cell: more output, or at last the result.</summary>
internal sealed record CellEvent(string? Output, CellResult? Result);

/// <param name="Program">The name of its program, for the routes below /programs.</param>
/// <param name="Calls">The cells and changes of files that have ended.</param>
internal sealed record NotebookSummary(
    string Name,
    string Program,
    ProgramStatus Status,
    long Calls,
    DateTimeOffset CreatedAt
);

/// <param name="Description">The rules and the tools' stubs, for a language model.</param>
internal sealed record NotebookTools(string Description);

/// <summary>Notebooks, their cells and their files.</summary>
/// <remarks>A cell reaches only its own notebook and the host's tools, so the role for calls suffices.</remarks>
internal static class NotebookRoutes
{
    private const string Notebook = "/notebooks/{name}";
    private const string File = Notebook + "/files/{path}";

    private static readonly ApiParameter WaitForApprovals = new(
        "waitForApprovals",
        "boolean",
        "Whether to keep waiting while the cell waits for approvals."
    );

    public static ApiRoute[] All => [.. Cells, .. Notebooks, .. Files];

    private static ApiRoute[] Notebooks =>
        [
            Get("listNotebooks", "/notebooks", IridiumRoles.Read)
                .WithSummary("Lists notebooks, ordered by name.")
                .ReturnsPage(ListAsync, notebook => notebook.Name),
            Get("listCells", $"{Notebook}/cells", IridiumRoles.Read)
                .WithSummary("Returns a notebook's latest 100 cells with their results, the oldest first.")
                .Returns(request => NotebookOf(request).GetCellsAsync(request.Cancellation)),
            Get("describeNotebookTools", $"{Notebook}/tools", IridiumRoles.Read | IridiumRoles.Call)
                .WithSummary("Describes a notebook and its tools for a language model. The notebook need not exist.")
                .Returns(async request => new NotebookTools(
                    await NotebookOf(request).DescribeAsync(request.Cancellation)
                )),
            Delete("deleteNotebook", Notebook, IridiumRoles.Call)
                .WithSummary("Removes a notebook with its cells, variables and files.")
                .Runs(DeleteAsync),
        ];

    private static ApiRoute[] Files =>
        [
            Get("listNotebookFiles", $"{Notebook}/files", IridiumRoles.Read | IridiumRoles.Call)
                .WithSummary("Lists a notebook's files.")
                .Returns(request => NotebookOf(request).ListFilesAsync(request.Cancellation)),
            Get("readNotebookFile", File, IridiumRoles.Read | IridiumRoles.Call)
                .WithSummary("Returns the content of a notebook's file." + FileRoutes.PathNote)
                .Writes<Stream>(ReadFileAsync),
            Put("writeNotebookFile", File, IridiumRoles.Call)
                .WithSummary("Creates or replaces a notebook's file with the body." + FileRoutes.PathNote)
                .Accepts<Stream>()
                .Runs(WriteFileAsync),
            Delete("deleteNotebookFile", File, IridiumRoles.Call)
                .WithSummary("Removes a notebook's file." + FileRoutes.PathNote)
                .Runs(DeleteFileAsync),
        ];

    private static ApiRoute[] Cells =>
        [
            Post("runCell", $"{Notebook}/cells", IridiumRoles.Call)
                .WithSummary(
                    "Runs a cell, and creates the notebook if necessary. The status is 200 even if the cell fails, and "
                        + "202 while it runs or waits for approvals."
                )
                .WithParameters(CallRoutes.IdempotencyKey, CallRoutes.Timeout, WaitForApprovals)
                .AsTraffic()
                .Returns<CellBody, CellResult>(RunAsync),
            Post("streamCell", $"{Notebook}/cells/stream", IridiumRoles.Call)
                .WithSummary("Runs a cell, and streams its output and then its result as 'cell' events.")
                .WithParameters(CallRoutes.IdempotencyKey, CallRoutes.Timeout, WaitForApprovals)
                .AsTraffic()
                .Accepts<CellBody>()
                .Streams<CellEvent>(StreamAsync),
            Get("getCell", "/cells/{id}", IridiumRoles.Call)
                .WithSummary(
                    "Returns a cell's result, or 202 while it runs or waits for approvals. "
                        + "DELETE /calls/{id} cancels it."
                )
                .WithParameters(CallRoutes.Wait, WaitForApprovals)
                .Returns(WaitAsync),
        ];

    private static INotebook NotebookOf(ApiRequest request) => request.Client.Notebooks.Get(request.Segment("name"));

    private static CellResult Respond(ApiRequest request, CellResult cell)
    {
        if (!cell.HasEnded)
        {
            request.Context.Response.StatusCode = StatusCodes.Status202Accepted;
            request.Context.Response.Headers.Location = $"{request.BasePath}/cells/{cell.CallId}";
        }
        return cell;
    }

    private static async Task<CellResult> WaitAsync(ApiRequest request)
    {
        var options = new CellOptions
        {
            Timeout = request.Time(CallRoutes.Wait, CallRoutes.MaxWait) ?? TimeSpan.Zero,
            WaitsForApprovals = request.Flag(WaitForApprovals),
        };
        request.RenewDeadline(options.Timeout.Value);
        CallId id = CallRoutes.CallIdOf(request);
        return Respond(request, await request.Client.Notebooks.WaitAsync(id, options, request.Cancellation));
    }

    private static IAsyncEnumerable<NotebookSummary> ListAsync(ApiRequest request) =>
        from one in request.Client.Notebooks.ListAsync(request.Text(Page.After))
        select new NotebookSummary(one.Id.Key, one.Id.Name, one.Status, one.Calls, one.CreatedAt);

    private static async Task DeleteAsync(ApiRequest request)
    {
        INotebook notebook = NotebookOf(request);
        bool existed = await notebook.DeleteAsync(request.Cancellation);
        if (!existed)
            throw new ProgramNotFoundException($"There is no notebook '{notebook.Name}'.");
    }

    private static async Task ReadFileAsync(ApiRequest request) =>
        await FileRoutes.SendAsync(
            request,
            await NotebookOf(request).ReadFileAsync(request.Segment("path"), request.Cancellation)
        );

    private static async Task WriteFileAsync(ApiRequest request)
    {
        ReadOnlyMemory<byte> content = await request.ReadBytesAsync(request.Options.MaxBodyBytes);
        await NotebookOf(request).WriteFileAsync(request.Segment("path"), content, request.Cancellation);
    }

    private static async Task DeleteFileAsync(ApiRequest request)
    {
        bool existed = await NotebookOf(request).DeleteFileAsync(request.Segment("path"), request.Cancellation);
        if (!existed)
            throw FileRoutes.NoFile(request);
    }

    private static CellOptions OptionsOf(ApiRequest request) =>
        new()
        {
            IdempotencyKey = request.Text(CallRoutes.IdempotencyKey),
            Timeout = request.Time(CallRoutes.Timeout, CallRoutes.MaxWait) ?? CallRoutes.DefaultWaitOf(request),
            WaitsForApprovals = request.Flag(WaitForApprovals),
        };

    private static async Task<CellResult> RunAsync(ApiRequest request, CellBody body)
    {
        CellOptions options = OptionsOf(request);
        request.RenewDeadline(options.Timeout!.Value);
        return Respond(request, await NotebookOf(request).RunAsync(body.Code, options, request.Cancellation));
    }

    private static async Task StreamAsync(ApiRequest request)
    {
        CellBody body = await request.ReadAsync<CellBody>();
        CellOptions options = OptionsOf(request);
        INotebook notebook = NotebookOf(request);
        var events = Channel.CreateBounded<CellEvent>(1);
        await EventStream.WriteAsync(request, "cell", stop => EventStream.RelayAsync(events, () => RunCellAsync(stop)));

        async Task<CellEvent> RunCellAsync(CancellationToken stop)
        {
            ValueTask Pass(string text) => events.Writer.WriteAsync(new CellEvent(text, null), stop);
            return new CellEvent(null, await notebook.RunAsync(body.Code, options with { OnOutput = Pass }, stop));
        }
    }
}
