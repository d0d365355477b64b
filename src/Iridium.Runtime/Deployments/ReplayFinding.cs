using System.Text.RegularExpressions;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Deployments;

/// <summary>A replayed call, timer or background task that goes differently on the new code.</summary>
/// <param name="Input">Its index among the replayed calls and timers; -1 for a background task.</param>
/// <param name="NewFailure">How it fails on the new code, if it is newly failing.</param>
internal sealed partial record ReplayFinding(int Input, ReplayDifference Difference, Failed? NewFailure = null)
{
    [GeneratedRegex(@"^(.+?:\d+)  ")]
    private static partial Regex Location { get; }

    [GeneratedRegex(@"\A.*\n(?:.*\n)*?\d+ \| (?<source>.*)", RegexOptions.NonBacktracking)]
    private static partial Regex FailingLine { get; }

    [GeneratedRegex(@"(^|[:;])\s*(raise|assert)\b", RegexOptions.NonBacktracking)]
    private static partial Regex RaiseStatement { get; }

    /// <summary>Returns the file and line of a failure, such as <c>shop.py:12</c>; empty if it has none.</summary>
    public static string LocationOf(Failed failure) => Location.Match(failure.Traceback).Groups[1].Value;

    /// <summary>
    /// Whether a failure is worse than what the old code did. A call that failed before is newly failing only if the
    /// old code refused it with a <c>raise</c> statement, and the new code crashes with another exception.
    /// </summary>
    /// <param name="was">Null if the old code did not fail.</param>
    public static bool IsWorse(Failed? was, Failed now) =>
        was is null || (was.Type != now.Type && IsDeliberate(was) && !IsDeliberate(now));

    /// <summary>Whether a failure comes from the code alone, whatever the host and other programs reply.</summary>
    public static bool IsOfCode(Failed failure) =>
        failure
            is { Kind: FailureKind.MissingFunction }
                or { Type: "NameError" or "UnboundLocalError" or "ImportError" or "ModuleNotFoundError" };

    /// <summary>Whether both findings describe the same difference, possibly at different lines.</summary>
    public bool IsLike(ReplayFinding other) => Input == other.Input && Difference == other.Difference;

    private static bool IsDeliberate(Failed failure) =>
        !IsOfCode(failure) && RaiseStatement.IsMatch(FailingLine.Match(failure.Traceback).Groups["source"].Value);
}

/// <summary>The result of replaying one instance's calls on two versions.</summary>
/// <param name="Calls">How many calls, timers and background tasks were compared.</param>
internal sealed record ReplayResult(int Calls, IReadOnlyList<ReplayFinding> Findings)
{
    public static ReplayResult None { get; } = new(0, []);
}
