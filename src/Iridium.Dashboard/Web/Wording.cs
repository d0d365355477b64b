using System.Text;
using System.Text.RegularExpressions;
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
        ("breaks calls", "makes runs fail"),
        ("top-level code", "code outside the functions"),
        ("new source", "new version"),
        ("makes a request that has no recorded result", "does something that the earlier code did not"),
        ("has this source", "has this code"),
        ("the code, or add a migration", "the code so that it fits them"),
        ("the budget did not cover", "there was no time for"),
        ("the log was too long", "the activity was too long"),
        ("read-only functions were called, so the runs saw", "the runs looked up"),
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

    private const string Unavailable = "The service cannot do this at the moment. Try again, or contact support.";

    public bool IsForConsole => isForConsole;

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
            ArgumentException => OfService(failure.Message.Split(" (Parameter '")[0]),
            _ when isForOperator => failure.Message,
            BadHttpRequestException { StatusCode: StatusCodes.Status401Unauthorized } => "Sign in to continue.",
            PythonException => Of(failure.Message),
            BadHttpRequestException
            or DeploymentRejectedException
            or RetryRejectedException
            or ProgramNotFoundException
            or CallNotFoundException
            or JobNotFoundException
            or PendingCallNotFoundException
            or PendingCallClosedException => OfService(failure.Message),
            IridiumTimeoutException => "The request did not complete in time. A change may still take effect.",
            QuotaExceededException => "A limit of your account has been reached. Contact support.",
            PayloadTooLargeException => "The request is too large.",
            ProgramEndedException => OfService("The program has ended."),
            ProgramRejectedException => "This is not possible at present. Nothing was changed.",
            ProgramSuspendedException when isForConsole => "The automation is not running. Turn it on, and try again.",
            ProgramSuspendedException or ProgramFaultedException => OfService(
                "The program is suspended. Contact support."
            ),
            TenantSuspendedException => "Your account is suspended. Contact support.",
            _ => Unavailable,
        };

    public string Of(ProgramFailure failure) => OfFailure(failure.Type, failure.Message);

    public string Of(FailureGroup group) => OfFailure(group.Exception, group.Message);

    /// <summary>Words the reason why the cluster has stalled a program or failed a job.</summary>
    public string OfCluster(string reason) => isForOperator ? reason : Unavailable;

    /// <summary>Words why a run is queued. A customer reads only reasons about its own code or account.</summary>
    public string OfQueued(string reason) =>
        reason.StartsWith("The deployment '", StringComparison.Ordinal) && reason.Contains("' is paused.")
            ? "the automation is paused"
        : isForOperator || OwnObstacle().IsMatch(reason) ? OfService(reason)
        : "the service cannot deliver it at the moment";

    /// <summary>Words a text that has no kind, such as a traceback, a line of output or a job's outcome.</summary>
    /// <remarks>
    /// The customer needs these texts to fix its code. Those about limits and grants end with advice for an operator,
    /// so each clause that names a command or a setting is left out.
    /// </remarks>
    public string Of(string? text) =>
        isForConsole ? WithoutAdvice(LimitOfRun().Replace(text ?? "", PlainLimit)) : WithoutAdvice(text);

    /// <summary>
    /// Words a text that the service has written, which quotes the customer's own words if it has any.
    /// </summary>
    /// <remarks>
    /// What a script prints or raises must not come here: its <c>KeyError</c> may be about a "program".
    /// </remarks>
    public string OfService(string? text) => isForConsole ? Terms.Replace(Of(text), Translate) : Of(text);

    private static string PlainLimit(Match limit) =>
        limit.Groups["unit"].Success ? "steps"
        : limit.Groups["retry"].Success ? "This run"
        : "";

    private static string Translate(Match found)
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
    /// The service's own words within a run's error: a limit's unit and setting, and an instance's name.
    /// </summary>
    [GeneratedRegex(
        @"(?<=more than [\d,]+ )(?<unit>fuel)| \(the tenant's max-[a-z-]+\)|(?<retry>^'[^']+'(?= cannot be retried))"
    )]
    private static partial Regex LimitOfRun();

    [GeneratedRegex(@"^(\w+\(\) |its top-level |it is (being|behind|ending))| is suspended|\(MaxStoredBytes\)")]
    private static partial Regex OwnObstacle();

    [GeneratedRegex(@"(?=, or |[;:.] |\.?\n|\.$| \(iridium)|(?<=\(iridium[^()]*\))")]
    private static partial Regex ClauseBoundary();

    [GeneratedRegex(
        @"`iridium |--all\b|\biridium\.(vm|limits|store|modules|node|isolation|secrets)\.|the node's configuration"
    )]
    private static partial Regex Advice();
}
