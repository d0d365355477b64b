namespace Iridium.Palladium.Host;

/// <summary>What a node stores about one host call, for the methods of <see cref="HostCallContext"/>.</summary>
/// <remarks>
/// A method that throws has also decided the call's outcome. A function that catches the exception cannot change it.
/// </remarks>
internal interface IHostCallLedger
{
    /// <exception cref="HostException">The call has not been approved.</exception>
    Task RequireApprovalAsync(PendingCallDraft draft);

    /// <returns>The id of the pending call.</returns>
    Task<string> DeferAsync(PendingCallDraft draft);

    /// <summary>Notes that the function has returned the pending call of <see cref="DeferAsync"/>.</summary>
    void AwaitCallback();

    /// <exception cref="HostException">The call has been started before.</exception>
    Task StartAtMostOnceAsync(string function);
}
