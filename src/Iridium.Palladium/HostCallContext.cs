namespace Iridium.Palladium;

/// <summary>
/// Says who calls a host function. Declare a parameter of this type to receive it. The host supplies it, so a program
/// cannot forge it.
/// </summary>
/// <param name="IdempotencyKey">The key that stays the same when the call is repeated.</param>
public sealed record HostCallContext(IdempotencyKey IdempotencyKey)
{
    /// <summary>The program's tenant; empty for a program that does not run on a node.</summary>
    public string Tenant => IdempotencyKey.Tenant;

    /// <summary>The program's name, such as <c>cart/ada</c>; empty for a program that does not run on a node.</summary>
    public string Program { get; init; } = "";

    /// <summary>The qualified name of the function that is called, such as <c>billing.charge</c>.</summary>
    public string Function { get; init; } = "";

    /// <summary>
    /// The call's number among the program's host calls. Numbers ascend, and a call that is repeated keeps its number.
    /// </summary>
    public long CallNumber { get; init; }

    /// <summary>
    /// The key as the program derived it, before the node added the tenant. It stays the same if the tenant moves to
    /// another name.
    /// </summary>
    internal Guid ProgramKey { get; init; }

    /// <summary>What the node knows about the program, for its own modules.</summary>
    internal object? Caller { get; init; }

    /// <summary>Whether the call comes from a worker in which another tenant could have made it.</summary>
    internal bool IsFromSharedWorker { get; init; }

    /// <summary>Receives the function's own task, which can outlast the program's wait for it.</summary>
    internal Action<Task>? Started { get; init; }
}
