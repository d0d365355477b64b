using System.CommandLine;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>A command that is a client of the HTTP API. It runs from the command line, or in a node's shell.</summary>
internal sealed class ClientCommand(string name, string description, Symbol[] symbols, Func<ClientSession, Task> run)
    : RunnableCommand(name, description, symbols)
{
    /// <summary>A negative number is an argument of a call.</summary>
    public override bool AcceptsDashedArguments => true;

    public static Command[] CreateAll() =>
        [
            .. new RolloutCommands().Create(),
            .. DeploymentCommands.Create(),
            .. CallCommands.Create(),
            .. ProgramCommands.Create(),
            FailureCommand.Create(),
            PendingCommands.Create(),
            .. EventCommands.Create(),
            LinkCommands.Create(),
            FileCommands.Create(),
            .. ArchiveCommands.Create(),
            JobCommands.Create(),
            HostCommands.Create(),
            TenantCommands.Create(),
            SecretCommands.Create(),
            WebhookCommands.Create(),
            new RecipeCommands().Create(),
            new RateLimitCommands().Create(),
            TokenCommands.Create(),
            McpCommand.Create(),
        ];

    public static FlagOption NewYesOption() => new("--yes", "Do not ask for confirmation", "-y");

    /// <summary>Adds options to each client command in a tree.</summary>
    public static void AddToAll(Command tree, params Option[] options)
    {
        foreach (Option option in tree is ClientCommand ? options : [])
            tree.Add(option);
        foreach (Command command in tree.Subcommands)
            AddToAll(command, options);
    }

    /// <inheritdoc cref="ClientSession.RunAsync"/>
    public Task<ExitCode> RunAsync(ClientSession session) => session.RunAsync(() => run(session));
}
