using System.Collections.Immutable;

namespace Iridium.Runtime.Protocol;

/// <summary>A request to the VM of a prompt. It is sent once, by a session on the same node.</summary>
internal abstract record PromptRequest : IRequest, ILocalMessage
{
    /// <summary>The reply has the undefined <see cref="PromptNames"/> whose members the source uses.</summary>
    public sealed record FindUnknownNames(PromptSource Source) : PromptRequest;

    /// <summary>The reply has the <see cref="PromptNames"/> that complete a partial name. No code runs.</summary>
    public sealed record Complete(string Typed) : PromptRequest;

    /// <summary>The reply is <see cref="PromptEvaluated"/>, or <see cref="Busy"/> during an evaluation.</summary>
    /// <param name="Programs">The undefined names that stand for programs.</param>
    public sealed record Evaluate(PromptSource Source, ImmutableArray<string> Programs) : PromptRequest;

    /// <summary>The reply is <see cref="PromptEvaluated"/>, or <see cref="Busy"/> if no evaluation has ended.</summary>
    public sealed record ReadOutcome : PromptRequest;

    /// <summary>The running evaluation, if there is one, exits as <see cref="ProgramStatus.Terminated"/>.</summary>
    public sealed record Interrupt : PromptRequest;

    /// <summary>The reply is <see cref="PromptViewed"/>.</summary>
    public sealed record View(VmPart Part) : PromptRequest;

    /// <summary>The reply is <see cref="Done"/>, or <see cref="Busy"/> during an evaluation.</summary>
    public sealed record Clear(VmPart Part) : PromptRequest;
}

internal sealed record PromptNames(ImmutableArray<string> Names) : IResponse, ILocalMessage;

internal sealed record PromptEvaluated(PromptOutcome Outcome) : IResponse, ILocalMessage;

internal sealed record PromptViewed(VmView View) : IResponse, ILocalMessage;
