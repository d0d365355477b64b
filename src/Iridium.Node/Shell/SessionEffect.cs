using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>An action that a <see cref="Session"/> has decided on, for its actor to perform.</summary>
internal abstract record SessionEffect
{
    private SessionEffect() { }

    public sealed record Write(ImmutableArray<ScreenLine> Lines) : SessionEffect;

    public sealed record Prompt(string Text) : SessionEffect;

    public sealed record Close(int ExitCode) : SessionEffect;

    /// <summary>Executes a request, and passes the result to <see cref="Session.OnReply"/>.</summary>
    public sealed record Send(ShellRequest Request) : SessionEffect;

    /// <summary>Cancels the pending request.</summary>
    public sealed record CancelRequest : SessionEffect;

    /// <summary>Starts an evaluation, and passes its events to <see cref="Session.OnPromptEvent"/>.</summary>
    public sealed record Evaluate(PromptSource Source) : SessionEffect;

    public sealed record InterruptEvaluation : SessionEffect;

    /// <param name="Line">A line for the running evaluation; <see langword="null"/> for the end of input.</param>
    public sealed record WriteInput(string? Line) : SessionEffect;

    /// <summary>
    /// Passes a program's updates to <see cref="Session.OnProgramUpdate"/>, each after the previous one was
    /// acknowledged. It replaces an earlier subscription to the same program.
    /// </summary>
    public sealed record Subscribe(ProgramId Program, long Offset) : SessionEffect;

    public sealed record Acknowledge(ProgramId Program) : SessionEffect;

    public sealed record Unsubscribe(ProgramId Program) : SessionEffect;

    /// <summary>Calls <see cref="Session.OnTimer"/> once. It replaces a running timer of the same kind.</summary>
    public sealed record StartTimer(SessionTimer Timer, TimeSpan After) : SessionEffect;

    public sealed record StopTimer(SessionTimer Timer) : SessionEffect;
}

internal enum SessionTimer
{
    /// <summary>An evaluation has run for so long that the prompt returns.</summary>
    Foreground,

    /// <summary>The pending request has timed out.</summary>
    Request,

    /// <summary>The next batch of named programs' output may be shown.</summary>
    OutputBatch,

    /// <summary>The number of suppressed lines is due.</summary>
    Suppressed,

    /// <summary>The input has ended, and background programs have had their grace period.</summary>
    EndOfInput,
}
