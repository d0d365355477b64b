namespace Iridium.Mcp;

/// <summary>What one MCP server offers, and how long it lets a client wait.</summary>
public sealed record IridiumMcpOptions
{
    /// <summary>Whether the tool <c>python</c> is offered. The default is true.</summary>
    public bool OffersPython { get; init; } = true;

    /// <summary>
    /// The deployments whose functions are tools. A name that ends with <c>*</c> stands for all that start with the
    /// rest of it. By default there are none.
    /// </summary>
    /// <remarks>A model can call every public function of these deployments, on an instance of its choice.</remarks>
    public IReadOnlyList<string> Deployments { get; init; } = [];

    /// <summary>
    /// How long a call can take before it becomes a task, if the client supports tasks. The default is 2 seconds.
    /// </summary>
    public TimeSpan TaskThreshold { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long any other client waits before it gets the call's id instead of a result. The call continues. The
    /// default is 45 seconds, because many clients give up after a minute.
    /// </summary>
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromSeconds(45);

    internal IridiumMcpOptions Validate(string parameter)
    {
        bool IsValid(TimeSpan time) => time >= TimeSpan.Zero && time <= TimeSpan.FromDays(1);
        if (!IsValid(TaskThreshold) || !IsValid(WaitTimeout))
            throw new ArgumentException("TaskThreshold and WaitTimeout must be between zero and a day.", parameter);
        if (Deployments is null || Deployments.Any(string.IsNullOrEmpty))
            throw new ArgumentException("Deployments must be a list of names that are not empty.", parameter);
        return this;
    }
}
