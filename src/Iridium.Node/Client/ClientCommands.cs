using System.CommandLine;
using System.CommandLine.Parsing;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The commands that are clients of the HTTP API, and the options that they share.</summary>
internal sealed class ClientCommands
{
    private const string ServerVariable = "IRIDIUM_SERVER";
    private const string TenantVariable = "IRIDIUM_TENANT";

    private readonly Option<string> _server = new("--server")
    {
        Description =
            $"URL of a node, or of an application's API ({ServerVariable}, default {ApiClient.DefaultServer}); "
            + $"{ApiClient.TokenVariable} holds the token",
        HelpName = "url",
    };

    private readonly Option<string> _tenant = new("--tenant")
    {
        Description = $"The tenant ({TenantVariable}; the default is the token's own, or `default`)",
        HelpName = "name",
    };

    private readonly Option _output;
    private readonly Dictionary<Command, Func<ParseResult, ClientSession, Task>> _actions = [];

    /// <param name="output">The tool's option <c>--output</c>.</param>
    public ClientCommands(Option output)
    {
        _output = output;
        All =
        [
            .. new RolloutCommands().Create(this),
            .. DeploymentCommands.Create(this),
            .. CallCommands.Create(this),
            .. ProgramCommands.Create(this),
            FailureCommand.Create(this),
            PendingCommands.Create(this),
            FileCommands.Create(this),
            NotebookCommands.Create(this),
            .. ArchiveCommands.Create(this),
            JobCommands.Create(this),
            HostCommands.Create(this),
            TenantCommands.Create(this),
            SecretCommands.Create(this),
            TokenCommands.Create(this),
        ];
    }

    public Command[] All { get; }

    /// <param name="symbols">The command's own arguments, options and subcommands.</param>
    public Command Define(string name, string description, Symbol[] symbols, Func<ParseResult, ClientSession, Task> run)
    {
        var command = new Command(name, description);
        foreach (Symbol symbol in (Symbol[])[.. symbols, _server, _tenant, _output])
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else if (symbol is Option option)
                command.Add(option);
            else
                command.Add((Command)symbol);
        }
        // The action only marks that neither help nor a subcommand is required.
        command.SetAction(_ => 0);
        _actions[command] = run;
        return command;
    }

    public bool Contains(Command command) => _actions.ContainsKey(command);

    /// <summary>
    /// Returns the arguments that are more likely misspelled options. A negative number is an argument.
    /// </summary>
    public IEnumerable<string> OptionLikeArguments(ParseResult parsed) =>
        Contains(parsed.CommandResult.Command)
            ? parsed
                .CommandResult.Children.OfType<ArgumentResult>()
                .SelectMany(argument => argument.Tokens)
                .Select(token => token.Value)
                .Where(word => word is ['-', '-', var first, ..] && char.IsAsciiLetter(first))
            : [];

    /// <param name="variable">Reads an environment variable.</param>
    /// <exception cref="UserErrorException">The command line is wrong, or no API replies.</exception>
    public async Task<ExitCode> RunAsync(
        ParseResult parsed,
        Func<string, string?> variable,
        bool json,
        TextWriter output,
        TextWriter errors,
        CancellationToken interrupted
    )
    {
        string? ValueOf(Option<string> option, string name) =>
            parsed.GetValue(option) ?? (variable(name) is { Length: > 0 } value ? value : null);
        string? tenant = ValueOf(_tenant, TenantVariable);
        using var api = new ApiClient(
            ValueOf(_server, ServerVariable) ?? ApiClient.DefaultServer,
            variable(ApiClient.TokenVariable),
            tenant,
            interrupted
        );
        return await new ClientSession(api, tenant, json, output, errors, interrupted).RunAsync(session =>
            _actions[parsed.CommandResult.Command](parsed, session)
        );
    }
}
