namespace Iridium.Runtime.Retries;

/// <summary>Ends the preparation of a retry that must not happen.</summary>
/// <param name="message">The reason as a clause, without a final period.</param>
/// <param name="difference">The first difference between the failed attempt and the new code, if there is one.</param>
internal sealed class RetryRefusal(RetryRejection reason, string message, string? difference = null)
    : Exception(message)
{
    public RetryRejection Reason => reason;

    public string? Difference => difference;
}
