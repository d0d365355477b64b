using System.CommandLine;
using Iridium.Node.Client;
using Iridium.Node.Hosting;
using Iridium.Node.Operations;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Commands;

/// <summary>
/// The tree of all commands. System.CommandLine parses the command line, and prints help and completions.
/// </summary>
internal sealed class IridiumCommand
{
    private readonly Argument<string?> _program = new("program")
    {
        // Help would list this argument under every command; the root's help covers it.
        Hidden = true,
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly SettingOptions _settings;
    private readonly ServerOptions _server;
    private readonly StandaloneCommands _standalone;
    private readonly PbmCommands _pbm;

    /// <param name="variable">Reads an environment variable.</param>
    public IridiumCommand(Func<string, string?> variable)
    {
        _settings = new SettingOptions(variable);
        _server = new ServerOptions(variable);
        _standalone = new StandaloneCommands(variable);
        Option output = _settings.Of(nameof(NodeSettings.Output))[0];
        _pbm = new PbmCommands(output);
        Command[] clients = ClientCommand.CreateAll();
        foreach (Command client in clients)
            ClientCommand.AddToAll(client, [.. _server.All, output]);

        Root.Add(_program);
        Root.SetAction(_ => 0);
        foreach (Option option in _settings.All)
            Root.Add(option);
        var nodes = new NodeCommands(_settings);
        Command[] commands =
        [
            .. _standalone.Create(_settings),
            nodes.Dev(),
            .. clients,
            nodes.Store(),
            NodeCommands.Certs(),
            nodes.Doctor(),
            _pbm.Root,
            CompletionScripts.Create(),
        ];
        foreach (Command command in commands)
            Root.Add(command);
        RootHelp.AddTo(Root);
    }

    /// <summary>docs/reference/cli.md is generated from it.</summary>
    public RootCommand Root { get; } =
        new("Runs sandboxed Python and assembly programs as durable actors on a cluster.");

    public Invocation Parse(string[] words, TextWriter output, TextWriter errors)
    {
        int own = CountOwnWords(words);
        return new(
            Root.Parse(words[..own], RunnableCommand.NoResponseFiles),
            [.. words[own..]],
            _settings,
            output,
            errors
        );
    }

    /// <exception cref="UserErrorException">The command line is wrong, or the command has failed.</exception>
    public Task<ExitCode> RunAsync(string[] words, TextWriter output, TextWriter errors)
    {
        Invocation run = Parse(words, output, errors);
        if (RunnableCommand.Preprocess(run.Words, output, errors) is { } completed)
            return Task.FromResult(completed);
        return run.Words.CommandResult.Command switch
        {
            LocalCommand local => local.RunAsync(run),
            ClientCommand client => Interruption.RunAsync(signal => RunAsync(client, run, signal.Token)),
            _ when run.Words.GetValue(_program) is { } file => _standalone.RunAsync(run, file),
            _ => NodeApplication.Run(run.Settings),
        };
    }

    private async Task<ExitCode> RunAsync(ClientCommand command, Invocation run, CancellationToken interrupted)
    {
        string? pbm = _pbm.ServerOf(run.Words);
        ApiClient api = pbm is null ? _server.Connect(run.Words, interrupted) : _server.Connect(pbm, interrupted);
        using HttpClient http = api.Http;
        var session = new ClientSession(run.Words, api, run.Settings.Json, run.Output, run.Errors)
        {
            Audit = (store, tenant, action) =>
                StoreAudit.Record(run.Settings with { Store = store }, run.Errors, tenant, action),
        };
        return await command.RunAsync(pbm is null ? session : session with { HowToAddress = "as the first argument" });
    }

    /// <summary>Everything after a program's file belongs to the program: <c>iridium order.py --verbose</c>.</summary>
    private int CountOwnWords(string[] words)
    {
        for (int count = 1; count < words.Length; count++)
        {
            ParseResult parsed = Root.Parse(words[..count], RunnableCommand.NoResponseFiles);
            if (parsed.CommandResult.Command is ClientCommand)
                break;
            bool isProgram =
                parsed.GetResult(_program) is { Tokens.Count: > 0 }
                || parsed.GetResult(_standalone.File) is { Tokens.Count: > 0 };
            if (isProgram && !words[count - 1].StartsWith('-'))
                return count;
        }
        return words.Length;
    }
}
