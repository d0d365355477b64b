namespace Iridium.Actors;

/// <summary>One line of what a version did for a subject in a backtest.</summary>
/// <param name="At">The virtual time.</param>
/// <param name="Text">It is shortened, and comes from untrusted code.</param>
/// <param name="IsAhead">Whether it is yet to come, if nothing else happens.</param>
internal sealed record BacktestStep(DateTimeOffset At, BacktestStepKind Kind, string Text, bool IsAhead = false)
{
    /// <summary>Whether it is an effect that the other version does not have at that time.</summary>
    public bool Differs { get; init; }
}

/// <summary>What a <see cref="BacktestStep"/> is about.</summary>
internal enum BacktestStepKind
{
    /// <summary>A handler or a timer has started.</summary>
    Run,

    /// <summary>A request that would have changed something.</summary>
    Effect,

    /// <summary>A request that only reads.</summary>
    Read,
    Output,
    Failure,

    /// <summary>Nothing is known about the subject from here on.</summary>
    Inconclusive,

    /// <summary>It stands for steps that are not listed.</summary>
    Omitted,
}
