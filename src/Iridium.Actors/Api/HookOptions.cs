namespace Iridium.Actors;

/// <summary>The options of a hook that the application declares with <c>AddHook</c>.</summary>
public sealed record HookOptions
{
    internal static HookOptions Default { get; } = new();

    /// <summary>
    /// The deadline of an ask that gives none, including its wait for a worker. The default is 100 milliseconds, and
    /// the limit is 30 seconds.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Whether the log has the requests, the answers, the output and the messages of errors. Turn it off for a request
    /// with a password. Its asks then cannot be debugged or backtested. The default is true.
    /// </summary>
    public bool LogsData { get; init; } = true;

    /// <summary>
    /// Whether asks are logged while no deployment has a function for the hook, so that a first version can be
    /// backtested. The default is true.
    /// </summary>
    public bool LogsWithoutFunction { get; init; } = true;
}
