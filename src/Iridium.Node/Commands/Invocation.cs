using System.Collections.Immutable;
using System.CommandLine;
using Iridium.Node.Options;

namespace Iridium.Node.Commands;

/// <summary>A command that does its work in this process.</summary>
internal sealed class LocalCommand(
    string name,
    string description,
    Symbol[] symbols,
    Func<Invocation, Task<ExitCode>> run
) : RunnableCommand(name, description, symbols)
{
    public LocalCommand(string name, string description, Symbol[] symbols, Func<Invocation, ExitCode> run)
        : this(name, description, symbols, invocation => Task.FromResult(run(invocation))) { }

    public Task<ExitCode> RunAsync(Invocation invocation) => run(invocation);
}

/// <summary>One run of the tool.</summary>
/// <param name="Arguments">The words after a program's file, which belong to the program.</param>
internal sealed record Invocation(
    ParseResult Words,
    ImmutableArray<string> Arguments,
    SettingOptions Options,
    TextWriter Output,
    TextWriter Errors
) : CommandContext(Words, Output, Errors)
{
    /// <summary>They are read on first use, so that a wrong one does not affect a command that has none.</summary>
    public NodeSettings Settings => field ??= Options.Read(Words);
}
