using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>The notebooks of one tenant: durable programs that run cells of code, such as a language model's.</summary>
public interface IIridiumNotebooks
{
    /// <summary>Returns a handle for a notebook. This does no I/O. The first cell creates the notebook.</summary>
    /// <param name="name">1 to 256 bytes of UTF-8 without control characters, such as a conversation's id.</param>
    INotebook Get(string name);

    /// <summary>Lists the notebooks, ordered by name. The name of each is <see cref="ProgramId.Key"/>.</summary>
    /// <param name="after">Only names after this one; <see langword="null"/> for all.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<ProgramDescription> ListAsync(string? after = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits again for a cell, as <see cref="INotebook.RunAsync"/> does, for example after an approval.
    /// </summary>
    /// <param name="cell">The cell's <see cref="CellResult.CallId"/>.</param>
    /// <param name="options">How long to wait, and what receives new output.</param>
    /// <param name="cancellationToken">Cancels the wait, never the cell.</param>
    /// <exception cref="CallNotFoundException">The cell is unknown, or its result has expired.</exception>
    Task<CellResult> WaitAsync(CallId cell, CellOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes a queued cell, or raises <c>CancelledError</c> where a cell waits, which withdraws its approvals.
    /// A cell that then waits again, calls a tool or keeps computing is aborted.
    /// </summary>
    /// <param name="cell">The cell's <see cref="CellResult.CallId"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the cell had already ended.</returns>
    /// <exception cref="CallNotFoundException">The cell is unknown, or its result has expired.</exception>
    Task<bool> CancelAsync(CallId cell, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels the cell that was run or awaited with a <see cref="CellOptions.RequestId"/>, on any node that replies.
    /// If there is none yet, it cancels the one that arrives within ten seconds.
    /// </summary>
    /// <param name="requestId">The request's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task CancelRequestAsync(string requestId, CancellationToken cancellationToken = default);
}

/// <summary>A reference to one notebook, wherever it runs. Handles are cheap and thread-safe.</summary>
/// <remarks>
/// A notebook runs one cell at a time, and keeps its variables and files. It can reach its tools and nothing else. It
/// expires when it has run no cell for <see cref="NotebookOptions.IdleTimeout"/>.
/// </remarks>
public interface INotebook
{
    /// <summary>The notebook's name.</summary>
    string Name { get; }

    /// <summary>
    /// The notebook's program, for <see cref="IIridiumAdmin.GetProgram(ProgramId)"/> and the debugger.
    /// </summary>
    ProgramId Id { get; }

    /// <summary>
    /// Runs a cell, and returns when it has ended, when it waits for approvals, or when the timeout has passed. A cell
    /// that fails is a result, not an exception.
    /// </summary>
    /// <param name="code">Python. Its last expression is its value.</param>
    /// <param name="options">The timeout, the idempotency key, and what receives the output.</param>
    /// <param name="cancellationToken">Cancels the wait, never the cell.</param>
    /// <exception cref="IdempotencyKeyConflictException">The key was used for other code.</exception>
    /// <exception cref="QuotaExceededException">The tenant is over a limit. The cell did not run.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended. The cell did not run.</exception>
    Task<CellResult> RunAsync(string code, CellOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels the cell that has an idempotency key, as <see cref="IIridiumNotebooks.CancelAsync"/> does. If the cell
    /// has not arrived yet, it never runs: <see cref="RunAsync"/> throws <see cref="IdempotencyKeyConflictException"/>.
    /// </summary>
    /// <param name="idempotencyKey">The cell's <see cref="CellOptions.IdempotencyKey"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The cell's id, for <see cref="IIridiumNotebooks.WaitAsync"/>.</returns>
    Task<CallId> CancelAsync(string idempotencyKey, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns what a language model must know to write cells: the rules, and the Python stubs of the notebook's
    /// current tools. Above <see cref="NotebookOptions.MaxStubCharacters"/>, an index replaces the stubs.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<string> DescribeAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns the latest 100 cells that have started, the oldest first. Long texts are cut.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramNotFoundException">The notebook does not exist.</exception>
    Task<IReadOnlyList<Cell>> GetCellsAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists the files that have been written, by path.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramNotFoundException">The notebook does not exist.</exception>
    Task<IReadOnlyList<ProgramFile>> ListFilesAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns a copy of a file, or <see langword="null"/> if there is no such file.</summary>
    /// <param name="path">The path as a cell sees it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramNotFoundException">The notebook does not exist.</exception>
    Task<byte[]?> ReadFileAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates or replaces a file, after the cells that came before. It creates the notebook if necessary.
    /// </summary>
    /// <param name="path">The path as a cell sees it.</param>
    /// <param name="content">The bytes, which count as the notebook's memory.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    Task WriteFileAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default);

    /// <summary>Removes a file, after the cells that came before, and returns whether it existed.</summary>
    /// <param name="path">The path as a cell sees it.</param>
    /// <param name="cancellationToken">Cancels the wait, never the change.</param>
    /// <exception cref="ProgramNotFoundException">The notebook does not exist.</exception>
    Task<bool> DeleteFileAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Removes the notebook with its cells, variables and files, and returns whether it existed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<bool> DeleteAsync(CancellationToken cancellationToken = default);
}

/// <summary>Options for running a cell, or for waiting for one.</summary>
public sealed record CellOptions
{
    /// <summary>
    /// How long to wait once the cell is committed. It never aborts the cell. Zero does not wait. The default is
    /// <see cref="LimitOptions.CallTimeout"/>.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Up to 256 bytes. Cells with the same key run once, and get the same result.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Up to 256 bytes that identify your own client's request within the tenant, for a protocol whose cancellations
    /// name only that. See <see cref="IIridiumNotebooks.CancelRequestAsync"/>.
    /// </summary>
    public string? RequestId { get; init; }

    /// <summary>
    /// Whether to keep waiting while the cell waits for approvals, because someone else decides them.
    /// </summary>
    public bool WaitsForApprovals { get; init; }

    /// <summary>
    /// Receives what the notebook prints during the wait, up to <see cref="NotebookOptions.MaxOutputCharacters"/> for
    /// each cell. The result has the output too.
    /// </summary>
    public Func<string, ValueTask>? OnOutput { get; init; }
}
