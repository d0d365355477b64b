using System.Text;
using System.Text.RegularExpressions;
using Iridium.Actors.Features.Events;
using Iridium.Palladium;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Words errors for their reader. An operator reads them as they are. A product's customer cannot run a command, change
/// a setting or reach a node, and is told of none.
/// </summary>
/// <param name="isForConsole">Whether the reader knows only automations, events and runs.</param>
internal sealed partial class Wording(bool isForOperator, bool isForConsole = false)
{
    /// <summary>The console's words for those of the service's own messages. Earlier rows go first.</summary>
    private static readonly (string Term, string Plain)[] Vocabulary =
    [
        ("recent calls", "recent runs"),
        ("top-level code", "code outside the functions"),
        ("new source", "new version"),
        ("makes a request that has no recorded result", "does something that the earlier code did not"),
        ("the backtest", "the trial"),
        ("instance is waiting", "run is waiting"),
        ("instances are waiting", "runs are waiting"),
        ("an instance of its own", "variables of its own"),
        ("instance has its own", "subject has its own"),
        ("no instance", "no variables"),
        ("creates an instance", "starts a run"),
        ("its instance", "its automation"),
        ("a new instance of", "the automation"),
        ("an instance", "a subject"),
        ("instances", "subjects"),
        ("instance", "subject"),
        ("a program", "an automation"),
        ("programs", "automations"),
        ("program", "automation"),
        ("a deployment", "an automation"),
        ("deployments", "automations"),
        ("deployment", "automation"),
        ("signing key", "signing secret"),
        ("a key", "a signing secret"),
        ("no key", "no secret"),
        ("fuel", "steps"),
    ];

    /// <summary>Quoted text comes first, so that it is passed over. So is a name, as in <c>program.py</c>.</summary>
    private static readonly Regex Terms = new(
        """(?<!\w)'[^'\n]*'|"[^"\n]*"|`[^`\n]*`|"""
            + $"""(?<![\w./-])({string.Join('|', Vocabulary.Select(row => row.Term))})(?![\w(/-]|\.\w| =)""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    );

    private static string Unavailable => T("The service cannot do this at the moment. Try again, or contact support.");

    private static string Late => T("The request did not complete in time. A change may still take effect.");

    public bool IsForConsole => isForConsole;

    /// <summary>
    /// A customer reads only the messages of the kinds that are named here, which are about its own request or code.
    /// Any other kind, including one that is added later, gets a fixed text.
    /// </summary>
    public string Of(Exception failure) =>
        failure switch
        {
            OperationCanceledException => Late,
            DeploymentRejectedException { Plan: not null } => T(
                "Nothing was deployed, because the plan has found a problem. Choose Show the plan to see it."
            ),
            ArgumentException when !isForOperator && OfSetting(failure.Message) is { } refusal => refusal,
            ArgumentException => OfService(failure.Message.Split(" (Parameter '")[0]),
            _ when isForOperator => failure.Message,
            BadHttpRequestException { StatusCode: StatusCodes.Status401Unauthorized } => T("Sign in to continue."),
            PythonException => Of(failure.Message),
            BadHttpRequestException
            or DeploymentRejectedException
            or RetryRejectedException
            or ProgramNotFoundException
            or CallNotFoundException
            or JobNotFoundException
            or PendingCallNotFoundException
            or PendingCallClosedException => OfService(failure.Message),
            IridiumTimeoutException => Late,
            QuotaExceededException => T("A limit of your account has been reached. Contact support."),
            PayloadTooLargeException => T("The request is too large."),
            ProgramEndedException => isForConsole ? T("The automation has ended.") : "The program has ended.",
            ProgramRejectedException => T("This is not possible at present. Nothing was changed."),
            ProgramSuspendedException when isForConsole => T(
                "The automation is not running. Turn it on, and try again."
            ),
            ProgramFaultedException when isForConsole => T("The automation is suspended. Contact support."),
            ProgramSuspendedException or ProgramFaultedException => "The program is suspended. Contact support.",
            TenantSuspendedException => T("Your account is suspended. Contact support."),
            _ => Unavailable,
        };

    public string Of(ProgramFailure failure) => OfFailure(failure.Type, failure.Message);

    public string Of(FailureGroup group) => OfFailure(group.Exception, group.Message);

    /// <summary>Words the reason why the cluster has stalled a program or failed a job.</summary>
    public string OfCluster(string reason) => isForOperator ? reason : Unavailable;

    /// <summary>Words why a run is queued. A customer reads only reasons about its own code or account.</summary>
    public string OfQueued(string reason) =>
        reason switch
        {
            _ when reason.StartsWith("The deployment '", StringComparison.Ordinal) && reason.Contains("' is paused.") =>
                T("the automation is paused"),
            QueuedReason.OnItsWay => T("it is being delivered"),
            QueuedReason.Behind when isForConsole => T("an earlier event must be handled first"),
            _ when reason.Split(" has failed; ") is [var handler, "retry or dismiss that failure"] => T(
                $"{handler} has failed; retry or dismiss that failure"
            ),
            _ when isForConsole && SuspendedTenant().IsMatch(reason) => T("your account is suspended"),
            _ when isForOperator || OwnObstacle().IsMatch(reason) => OfService(reason),
            _ => T("the service cannot deliver it at the moment"),
        };

    /// <summary>Words a text that has no kind, such as a traceback, a line of output or a job's outcome.</summary>
    /// <remarks>
    /// The customer needs these texts to fix its code. Those about limits and grants end with advice for an operator,
    /// so each clause that names a command or a setting is left out.
    /// </remarks>
    public string Of(string? text) =>
        WithoutAdvice(
            isForConsole ? Request().Replace(LimitOfRun().Replace(text ?? "", PlainLimit), PlainRequest) : text
        );

    /// <summary>
    /// Words a text that the service has written, which quotes the customer's own words if it has any.
    /// </summary>
    /// <remarks>
    /// What a script prints or raises must not come here: its <c>KeyError</c> may be about a "program".
    /// </remarks>
    public string OfService(string? text) => isForConsole ? Terms.Replace(Of(text), PlainTerm) : Of(text);

    /// <summary>Names a request as in "POST api.example.com/orders". A password or a query could be a secret.</summary>
    public static string RequestTo(string method, string url) =>
        $"{method.ToUpperInvariant()} {AroundPlace().Replace(url, "")}";

    /// <summary>Returns the status in the result of a call that is a request; otherwise null.</summary>
    public static string? StatusOf(string call, string result) =>
        Request().Match(call) is { Success: true, Index: 0 } && Status().Match(result) is { Success: true } status
            ? status.Value
            : null;

    /// <summary>Translates what the service refuses in a form; null for any other message.</summary>
    private static string? OfSetting(string message) =>
        RefusedSetting().Split(message) switch
        {
            [_, var label, "is required."] => T($"The setting “{label}” is required."),
            [_, var label, "must start with https:// and a host's name."] => T(
                $"The setting “{label}” must start with https:// and a host's name."
            ),
            [_, var label, var host, _] => T(
                $"The setting “{label}” leads to {host}, which scripts may not reach. Check it, or contact support."
            ),
            _ => null,
        };

    private static string PlainLimit(Match limit) =>
        limit.Groups["unit"].Success ? "steps"
        : limit.Groups["retry"].Success ? "This run"
        : "";

    private static string PlainRequest(Match call) =>
        call.Groups["method"].Success
            ? RequestTo(call.Groups["method"].Value, call.Groups["url"].Value)
            : "http.request";

    private static string PlainTerm(Match found)
    {
        string? plain = Array
            .Find(Vocabulary, row => row.Term.Equals(found.Value, StringComparison.OrdinalIgnoreCase))
            .Plain;
        if (plain is null)
            return found.Value;
        return char.IsUpper(found.Value[0]) ? char.ToUpperInvariant(plain[0]) + plain[1..] : plain;
    }

    private string WithoutAdvice(string? text)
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

    /// <summary>
    /// The service's own words within a run's error: a limit's unit and setting, an instance's name, and our module.
    /// </summary>
    [GeneratedRegex(
        @"(?<=more than [\d,]+ )(?<unit>fuel)| \(the tenant's max-[a-z-]+\)|(?<retry>^'[^']+'(?= cannot be retried))"
            + @"|\biridium\.\w+\.(?=[A-Z]\w*: )"
    )]
    private static partial Regex LimitOfRun();

    /// <summary>The host call behind every HTTP library, up to its last parenthesis before the next one.</summary>
    [GeneratedRegex("""\b_http\.send\b(\('(?<method>[^']*)', ['"](?<url>(?>[^'"]*))((?!_http\.send).)*\))?""")]
    private static partial Regex Request();

    [GeneratedRegex(@"^The setting “(.*)” (?:leads to (\S+), which)?")]
    private static partial Regex RefusedSetting();

    [GeneratedRegex(@"(?<=\bstatus\W{1,3})[0-9]{3}")]
    private static partial Regex Status();

    [GeneratedRegex("^https?://([^/?#]*@)?|[?#].*", RegexOptions.IgnoreCase)]
    private static partial Regex AroundPlace();

    [GeneratedRegex(@"^(its tenant|tenant \S+) is suspended")]
    private static partial Regex SuspendedTenant();

    [GeneratedRegex(@"^(\w+\(\) |its top-level |it is (being|behind|ending))| is suspended|\(MaxStoredBytes\)")]
    private static partial Regex OwnObstacle();

    [GeneratedRegex(@"(?=, or |[;:.] |\.?\n|\.$| \(iridium)|(?<=\(iridium[^()]*\))")]
    private static partial Regex ClauseBoundary();

    [GeneratedRegex(
        @"`iridium |--all\b|\biridium\.(vm|limits|store|modules|node|isolation|secrets)\.|the node's configuration"
    )]
    private static partial Regex Advice();
}
