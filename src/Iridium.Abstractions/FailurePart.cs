namespace Iridium.Palladium;

/// <summary>One of the exceptions that have ended a call, as a retry needs to know it.</summary>
/// <param name="Identity">A hash of its class, message and step, which is valid in this process.</param>
/// <param name="Step">
/// The cause of the request that has raised it, or the idempotency key of the HTTP request whose status it reports. It
/// is empty if the program's own code has raised it.
/// </param>
/// <param name="IsReplaced">Whether the code has caught it, and raised another.</param>
internal readonly record struct FailurePart(int Identity, Guid Step, bool IsTimeout, bool IsReplaced);
