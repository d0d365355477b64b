using System.Text;
using System.Text.RegularExpressions;
using Iridium.Palladium;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Words errors for their reader. An operator reads them as they are. A product's customer cannot run a command, change
/// a setting or reach a node, and is told of none.
/// </summary>
internal sealed partial class Wording(bool isForOperator)
{
    private const string Unavailable = "The service cannot do this at the moment. Try again, or contact support.";

    /// <summary>
    /// A customer reads only the messages of the kinds that are named here, which are about its own request or code.
    /// Any other kind, including one that is added later, gets a fixed text.
    /// </summary>
    public string Of(Exception failure) =>
        failure switch
        {
            OperationCanceledException => "The request did not complete in time. A change may still take effect.",
            DeploymentRejectedException { Plan: not null } =>
                "Nothing was deployed, because the plan has found a problem. Choose Show the plan to see it.",
            ArgumentException => Of(failure.Message.Split(" (Parameter '")[0]),
            _ when isForOperator => failure.Message,
            BadHttpRequestException { StatusCode: StatusCodes.Status401Unauthorized } => "Sign in to continue.",
            BadHttpRequestException
            or PythonException
            or DeploymentRejectedException
            or RetryRejectedException
            or ProgramNotFoundException
            or CallNotFoundException
            or JobNotFoundException
            or PendingCallNotFoundException
            or PendingCallClosedException => Of(failure.Message),
            IridiumTimeoutException => "The request did not complete in time. A change may still take effect.",
            QuotaExceededException => "A limit of your account has been reached. Contact support.",
            PayloadTooLargeException => "The request is too large.",
            ProgramEndedException => "The program has ended.",
            ProgramRejectedException => "This is not possible in the program's present state. Nothing was changed.",
            ProgramSuspendedException or ProgramFaultedException => "The program is suspended. Contact support.",
            TenantSuspendedException => "Your account is suspended. Contact support.",
            _ => Unavailable,
        };

    public string Of(ProgramFailure failure) => OfFailure(failure.Type, failure.Message);

    public string Of(FailureGroup group) => OfFailure(group.Exception, group.Message);

    /// <summary>Words the reason why the cluster has stalled a program or failed a job.</summary>
    public string OfCluster(string reason) => isForOperator ? reason : Unavailable;

    /// <summary>Words why an event waits. A customer reads only reasons about its own code or account.</summary>
    public string Of(LoggedEvent waiting) =>
        isForOperator || OwnObstacle().IsMatch(waiting.Reason!)
            ? Of(waiting.Reason)
            : "the service cannot deliver it at the moment";

    /// <summary>Words a text that has no kind, such as a traceback, a line of output or a job's outcome.</summary>
    /// <remarks>
    /// The customer needs these texts to fix its code. Those about limits and grants end with advice for an operator,
    /// so each clause that names a command or a setting is left out.
    /// </remarks>
    public string Of(string? text)
    {
        if (isForOperator || text is null || !Advice().IsMatch(text))
            return text ?? "";
        var kept = new StringBuilder(text.Length);
        foreach (Range clause in ClauseBoundary().EnumerateSplits(text))
        {
            if (!Advice().IsMatch(text.AsSpan(clause)))
                kept.Append(text.AsSpan(clause));
        }
        return kept.ToString();
    }

    /// <summary>These two types are the failures that a node, and not the program, has caused.</summary>
    private string OfFailure(string type, string message) =>
        type is "Fault" or "Undelivered" ? OfCluster(message) : Of(message);

    [GeneratedRegex(@"^(\w+\(\) |its top-level |it is (being|ending))| is suspended|\(Max(Programs|StoredBytes)\)")]
    private static partial Regex OwnObstacle();

    [GeneratedRegex(@"(?=, or |[;:.] |\.?\n|\.$| \(iridium)|(?<=\(iridium[^()]*\))")]
    private static partial Regex ClauseBoundary();

    [GeneratedRegex(
        @"`iridium |--all\b|\biridium\.(vm|limits|store|modules|node|isolation|secrets)\.|the node's configuration"
    )]
    private static partial Regex Advice();
}
