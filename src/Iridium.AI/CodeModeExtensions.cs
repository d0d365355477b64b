using Iridium.Actors;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>Options for an agent with code mode.</summary>
public sealed record CodeModeOptions
{
    /// <summary>
    /// Names the notebook of a session, when the session first runs. By default each session gets a random name.
    /// </summary>
    public Func<AgentSession, string>? NotebookName { get; init; }

    /// <summary>How often the model can reply with code in one run. It must then answer. The default is 40.</summary>
    public int MaxRounds { get; init; } = 40;
}

// Lets a language model write Python that calls the tools of a notebook.
public static partial class IridiumAIExtensions
{
    /// <summary>
    /// Gives an agent the tool <c>python</c>, with a notebook for each session. When a cell calls a tool that needs
    /// approval, the run ends with a <see cref="ToolApprovalRequestContent"/> for that call, and the run that has its
    /// response continues the cell. Cancelling a run cancels its cell.
    /// </summary>
    /// <param name="agent">A <see cref="ChatClientAgent"/>, or an agent that delegates to one.</param>
    /// <param name="iridium">The client of the tenant that owns the notebooks.</param>
    /// <param name="options">The notebooks' names, and the limit of a run.</param>
    /// <returns>An agent to use in place of <paramref name="agent"/>.</returns>
    /// <exception cref="ArgumentException">The agent does not use a <see cref="ChatClientAgent"/>.</exception>
    public static AIAgent WithCodeMode(this AIAgent agent, IIridiumAdmin iridium, CodeModeOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(agent);
        ArgumentNullException.ThrowIfNull(iridium);
        options ??= new CodeModeOptions();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.MaxRounds);
        return agent.GetService<ChatClientAgent>() is null
            ? throw new ArgumentException(
                "Code mode adds a tool to each run, which only a ChatClientAgent supports. Create the agent with "
                    + "chatClient.AsAIAgent().",
                nameof(agent)
            )
            : new CodeModeAgent(agent, iridium, options);
    }

    /// <summary>Returns the tool <c>python</c> for one notebook, to put in <see cref="ChatOptions.Tools"/>.</summary>
    /// <param name="iridium">The client of the notebook's tenant.</param>
    /// <param name="notebook">The notebook's name, such as the conversation's id.</param>
    /// <param name="approve">
    /// Decides a call that needs approval. Without it, the model is told that the cell is paused. Someone then decides
    /// through <see cref="IIridiumPendingCalls"/>, and the model asks for the result by passing no code.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait for the tools.</param>
    /// <returns>
    /// A function whose description has the notebook's current tools. Create another when they change.
    /// </returns>
    public static async Task<AIFunction> CreateCodeFunctionAsync(
        this IIridiumAdmin iridium,
        string notebook,
        Func<PendingCall, CancellationToken, Task<bool>>? approve = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(iridium);
        var cells = new CellRunner(iridium, notebook);
        string description = await cells.Notebook.DescribeAsync(cancellationToken).ConfigureAwait(false);
        return new CodeFunction(description, RunAsync);

        async Task<string> RunAsync(string code, CancellationToken stop)
        {
            string key = Guid.NewGuid().ToString("N");
            bool isNew = !string.IsNullOrWhiteSpace(code);
            CallId? cell = isNew ? null : await cells.FindLatestAsync(stop).ConfigureAwait(false);
            if (!isNew && cell is null)
                return CodeFunction.MissingCode;
            try
            {
                cell ??= await cells.StartAsync(code, key, stop).ConfigureAwait(false);
                return await FinishAsync(cell, stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                Task cancellation = cell is null
                    ? cells.Notebook.CancelAsync(key, CancellationToken.None)
                    : iridium.Notebooks.CancelAsync(cell, CancellationToken.None);
                await CellRunner.StopAsync(cancellation).ConfigureAwait(false);
                throw;
            }
        }

        async Task<string> FinishAsync(CallId cell, CancellationToken stop)
        {
            CellResult result = await cells.WaitAsync(cell, stop).ConfigureAwait(false);
            while (!result.HasEnded && approve is not null)
            {
                foreach (PendingCall call in result.Pending)
                {
                    bool isApproved = await approve(call, stop).ConfigureAwait(false);
                    await cells
                        .DecideAsync(call.Id, isApproved, reason: null, decidedBy: "", stop)
                        .ConfigureAwait(false);
                }
                result = await cells.WaitAsync(cell, stop).ConfigureAwait(false);
            }
            return result.HasEnded
                ? result.ToText()
                : $"{result.ToText()}\nTell the user. Later, call this tool with empty code to get the cell's result.";
        }
    }
}
