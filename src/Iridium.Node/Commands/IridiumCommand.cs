using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using Iridium.Node.Client;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;

namespace Iridium.Node.Commands;

/// <summary>
/// Parses the command line. System.CommandLine tokenizes it and prints help. Values remain strings until
/// <see cref="SettingParser"/> validates them, so that options, environment variables and files produce the same
/// errors.
/// </summary>
public sealed class IridiumCommand
{
    public const int MaxDevNodes = 16;

    /// <summary>An argument such as <c>@ada</c> is a string, not the name of a file with more arguments.</summary>
    private static readonly ParserConfiguration NoResponseFiles = new() { ResponseFileTokenReplacer = null };

    private readonly Dictionary<Setting, Option> _options = SettingTable.All.ToDictionary(s => s, ToOption);
    private readonly Argument<string?> _program = new("program")
    {
        // Help would list this argument under every command; the root's description covers it.
        Hidden = true,
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Argument<string> _file = new("program")
    {
        Description =
            "A Python, assembly or image file, or - for standard input. Later arguments are passed to the program",
    };

    private readonly Argument<string> _source = new("program") { Description = "A Python or assembly file" };

    private readonly Argument<string[]> _files = new("programs")
    {
        Description = "Python or assembly files, or folders that contain them",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Argument<string[]> _tests = new("files")
    {
        Description = "Files, folders, or file::test",
        Arity = ArgumentArity.ZeroOrMore,
        DefaultValueFactory = _ => ["."],
    };

    private readonly Option<string> _filter = new("-k")
    {
        Description = "Run only the tests whose names match: -k \"cart and not slow\"",
        HelpName = "words",
    };

    private readonly Option<string> _image = new("--image", "-o")
    {
        Description = "The file to write; the default is the program's name with the extension .pie",
    };

    private readonly Option<bool> _show = new("--show")
    {
        Description = "Print the instructions under their source lines instead of writing a file",
    };

    private readonly Option<string[]> _environment = new("--env")
    {
        Description =
            "Set an environment variable for the program, or pass yours on with a name alone. It sees no others",
        HelpName = "NAME[=value]",
    };

    private readonly Option<string> _fuel = new("--fuel")
    {
        Description = "Stop the program after this many instructions",
        HelpName = "count",
    };

    private readonly Option<bool> _devDemo = new("--demo")
    {
        Description = "Run a small shop under light load, with a bug to find in the dashboard",
    };

    private readonly Option<string> _devNodes = new("--nodes")
    {
        Description = $"The number of nodes, from 1 to {MaxDevNodes}",
        DefaultValueFactory = _ => "3",
    };

    private readonly Argument<string[]> _pbmWords = new("words")
    {
        Description = "host:port or URL of a node's HTTP API, then the command; `help` lists them",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<bool> _script = new("--script") { Description = "Print the SQL instead of running it" };

    private readonly Argument<string> _tokenName = new("name")
    {
        Description = "Who uses the token, for the audit log",
    };

    private readonly Argument<string> _shell = new("shell") { Description = "bash, zsh or fish" };

    private readonly DependencyOptions _dependencies = new();
    private readonly Func<string, string?> _variable;
    private readonly Func<string, FileSettings> _open;
    private readonly RootCommand _root;
    private readonly Command _run;
    private readonly Option<bool> _allWarnings = new(Programs.PackageWarnings.Option)
    {
        Description = "Print each warning in imported packages, instead of one line for each package",
    };
    private readonly Command _check;
    private readonly Command _test;
    private readonly Command _build;
    private readonly Command _debug;
    private readonly Command _dev;
    private readonly Command _mcp = new(
        "mcp",
        "Serve Python notebooks to an MCP client on standard input and output, with a node of its own"
    );

    private readonly Command _pbm;
    private readonly ClientCommands _clients;
    private readonly Command _storeToken = new(
        "token",
        "Create an admin token directly in the store: for a new cluster, or to regain access"
    );
    private readonly OperatorCommands _operators;
    private readonly Command _migrate = new("migrate", "Create the store's tables, or migrate them to this version");
    private readonly Command _verify = new(
        "verify",
        "Check the store's checksums, gaps, references and usage; nodes can keep running"
    );
    private readonly Option<string> _verifiedTenant = new("--tenant")
    {
        Description = "Only this tenant",
        HelpName = "name",
    };
    private readonly Option<bool> _repair = new("--repair")
    {
        Description = "Correct counts, and discard damaged data that no program's state depends on",
    };

    /// <param name="variable">Reads an environment variable.</param>
    /// <param name="open">Opens the configuration file of this name.</param>
    public IridiumCommand(Func<string, string?> variable, Func<string, FileSettings> open)
    {
        _variable = variable;
        _open = open;
        _root = new RootCommand(
            """
            Runs sandboxed Python and assembly programs as durable actors on a cluster.

              iridium                      start a node with a shell
              iridium order.py 5 --draft   run a program without a node, passing it the remaining arguments
              iridium -                    run a program from standard input
            """
        );
        // A shell would complete the start of a path, such as /home, to these.
        foreach (string alias in (string[])["/h", "/?"])
            _root.Options.Single(option => option.Name == "--help").Aliases.Remove(alias);
        _root.Arguments.Add(_program);
        foreach (Setting setting in SettingTable.All)
            _root.Options.Add(_options[setting]);
        _run = new Command("run", "Run a program without a node, with limits and environment variables");
        _run.Arguments.Add(_file);
        _run.Options.Add(_fuel);
        _run.Options.Add(_environment);
        foreach (Setting setting in RunSettings)
            _run.Options.Add(_options[setting]);
        _check = new Command("check", "Report the errors in programs without running them");
        _check.Arguments.Add(_files);
        _check.Options.Add(_allWarnings);
        _check.Options.Add(_options[SettingTable.Output]);
        _test = new Command(
            "test",
            "Run pytest-style or unittest-style tests from files, or from test_*.py in folders"
        );
        _test.Arguments.Add(_tests);
        _test.Options.Add(_filter);
        _test.Options.Add(_fuel);
        _test.Options.Add(_options[SettingTable.Output]);
        _test.Options.Add(_options[SettingTable.ConfigFile]);
        _build = new Command("build", "Compile a program to an image that any node can run");
        _build.Arguments.Add(_source);
        _build.Options.Add(_image);
        _build.Options.Add(_show);
        _debug = new Command(
            "debug",
            "Step backward and forward through a Python script or an archived program (debug ARCHIVE [NAME]), "
                + "or run assembly step by step"
        );
        _debug.Arguments.Add(_file);
        foreach (Command command in new[] { _run, _check, _test, _build, _debug })
        foreach (Option option in _dependencies.All)
            command.Options.Add(option);
        _dev = new Command("dev", "Start a cluster of several nodes on this machine, and open the first one's shell");
        _dev.Options.Add(_devNodes);
        _dev.Options.Add(_devDemo);
        _pbm = new Command("pbm", "Send a command to a running node, in the manner of Petabridge.Cmd");
        _pbm.Arguments.Add(_pbmWords);
        _pbmWords.CompletionSources.Add(typed =>
            PbmCommands.WordsAfter([.. typed.ParseResult.Tokens.Select(token => token.Value)], typed.WordToComplete)
        );
        _pbm.TreatUnmatchedTokensAsErrors = false;
        _clients = new ClientCommands(_options[SettingTable.Output]);
        foreach (Setting setting in DevSettings)
            _dev.Options.Add(_options[setting]);
        _pbm.Options.Add(_options[SettingTable.Output]);
        // The actions do nothing. They only distinguish a command from a request for help or the version.
        foreach (
            Command command in new[] { _root, _run, _check, _test, _build, _debug, _dev, _migrate, _storeToken, _pbm }
        )
            command.SetAction(_ => 0);
        _root.Subcommands.Add(_run);
        _root.Subcommands.Add(_check);
        _root.Subcommands.Add(_test);
        _root.Subcommands.Add(_build);
        _root.Subcommands.Add(_debug);
        _root.Subcommands.Add(_dev);
        _root.Subcommands.Add(Mcp());
        foreach (Command command in _clients.All)
            _root.Subcommands.Add(command);
        _root.Subcommands.Add(Store());
        _operators = new OperatorCommands(
            SettingTable.All.Where(setting => setting != SettingTable.Output).Select(setting => _options[setting])
        );
        foreach (Command command in _operators.All)
            _root.Subcommands.Add(command);
        _root.Subcommands.Add(_pbm);
        _root.Subcommands.Add(Completion());
    }

    /// <summary>The command tree, from which docs/cli.md is generated.</summary>
    internal Command Root => _root;

    private Command Store()
    {
        _migrate.Options.Add(_script);
        _verify.Options.Add(_verifiedTenant);
        _verify.Options.Add(_repair);
        _verify.Options.Add(_options[SettingTable.Output]);
        _verify.SetAction(_ => 0);
        foreach (Setting setting in new[] { SettingTable.Store, SettingTable.ConfigFile, SettingTable.DataRoot })
        {
            _migrate.Options.Add(_options[setting]);
            _storeToken.Options.Add(_options[setting]);
            _verify.Options.Add(_options[setting]);
        }
        _storeToken.Arguments.Add(_tokenName);
        return new Command("store", "Manage the database of named programs") { _migrate, _storeToken, _verify };
    }

    private Command Mcp()
    {
        foreach (Setting setting in McpSettings)
            _mcp.Options.Add(_options[setting]);
        _mcp.SetAction(_ => 0);
        return _mcp;
    }

    private Command Completion()
    {
        _shell.AcceptOnlyFromAmong([.. CompletionScripts.ByShell.Keys]);
        var completion = new Command("completion", "Print a Tab completion script: source <(iridium completion bash)");
        completion.Arguments.Add(_shell);
        return completion;
    }

    private static IEnumerable<Setting> DevSettings =>
        [
            SettingTable.ConfigFile,
            SettingTable.DataRoot,
            SettingTable.Store,
            SettingTable.LogLevel,
            SettingTable.LogFile,
            SettingTable.ServerBindPort,
            SettingTable.HttpPort,
            SettingTable.Output,
        ];

    private static IEnumerable<Setting> McpSettings =>
        [
            SettingTable.ConfigFile,
            SettingTable.McpDeployments,
            SettingTable.DataRoot,
            SettingTable.Store,
            SettingTable.HttpPort,
            SettingTable.LogLevel,
            SettingTable.LogFile,
        ];

    private static IEnumerable<Setting> RunSettings => [SettingTable.ConfigFile, SettingTable.Output];

    public Invocation Read(IReadOnlyList<string> words)
    {
        int own = WordsUpToProgram(words);
        ImmutableArray<string> arguments = [.. words.Skip(own)];
        ParseResult parsed = _root.Parse([.. words.Take(own)], NoResponseFiles);
        if (parsed.Action is not ParseErrorAction && parsed.Action != parsed.CommandResult.Command.Action)
            return new Invocation.Completed((ExitCode)parsed.Invoke());
        if (ErrorOf(parsed) is { } error)
            return new Invocation.Rejected(error);

        if (parsed.GetValue(_shell) is { } shell)
        {
            Console.Out.Write(CompletionScripts.ByShell[shell]);
            return new Invocation.Completed(ExitCode.Ok);
        }
        SettingResolver settings = new(s => OptionText(parsed, s), _variable, _open);
        if (parsed.CommandResult.Command == _pbm)
        {
            string[] rest = [.. parsed.GetValue(_pbmWords) ?? [], .. parsed.UnmatchedTokens];
            return rest.Length > 0
                ? new Invocation.Pbm(rest[0], rest[1..], settings)
                : new Invocation.Rejected(
                    new(
                        "no node is specified",
                        "iridium pbm",
                        "use `iridium pbm 127.0.0.1:9110 cluster show`; a node prints its endpoint when it starts"
                    )
                );
        }
        if (_clients.Contains(parsed.CommandResult.Command))
            return new Invocation.Client(
                (json, output, errors, interrupted) =>
                    _clients.RunAsync(parsed, _variable, json, output, errors, interrupted),
                settings
            );
        if (_operators.Read(parsed, settings) is { } operation)
            return operation;
        if (parsed.CommandResult.Command == _mcp)
            return new Invocation.Mcp(settings);
        if (parsed.CommandResult.Command == _storeToken)
            return new Invocation.CreateAdminToken(parsed.GetValue(_tokenName)!, settings);
        if (parsed.CommandResult.Command == _verify)
            return new Invocation.VerifyStore(parsed.GetValue(_verifiedTenant), parsed.GetValue(_repair), settings);
        if (parsed.CommandResult.Command == _migrate)
            return new Invocation.MigrateStore(parsed.GetValue(_script), settings);
        PythonDependencies dependencies = _dependencies.Read(parsed);
        if (parsed.CommandResult.Command == _check)
            return new Invocation.Check([.. parsed.GetValue(_files)!], parsed.GetValue(_allWarnings), settings)
            {
                Dependencies = dependencies,
            };
        if (parsed.CommandResult.Command == _test)
            return TestOf(parsed, settings) with { Dependencies = dependencies };
        if (parsed.CommandResult.Command == _build)
            return new Invocation.Build(parsed.GetValue(_source)!, parsed.GetValue(_image), parsed.GetValue(_show))
            {
                Dependencies = dependencies,
            };
        if (parsed.CommandResult.Command == _debug)
            return new Invocation.Debug(parsed.GetValue(_file)!, arguments) { Dependencies = dependencies };
        if (parsed.CommandResult.Command == _run)
            return FuelOf(parsed, fuel => new Invocation.RunProgram(parsed.GetValue(_file)!, arguments, fuel, settings)
            {
                Environment = [.. (parsed.GetValue(_environment) ?? []).Select(WithValue).OfType<string>()],
                Dependencies = dependencies,
            });
        if (parsed.CommandResult.Command == _dev)
        {
            string nodes = parsed.GetValue(_devNodes) ?? "";
            return SettingParser.CountOf(nodes) is >= 1 and <= MaxDevNodes and int count
                ? new Invocation.Dev(count, settings, parsed.GetValue(_devDemo))
                : new Invocation.Rejected(
                    new(
                        $"`{nodes}` is not a number of nodes",
                        "option --nodes",
                        $"specify a number from 1 to {MaxDevNodes}"
                    )
                );
        }
        return parsed.GetValue(_program) is { } file
            ? new Invocation.RunProgram(file, arguments, null, settings)
            : new Invocation.Node(settings);
    }

    private Invocation TestOf(ParseResult parsed, SettingResolver settings)
    {
        string filter = parsed.GetValue(_filter) ?? "";
        return TestFilter.Matches(filter, "") is null
            ? new Invocation.Rejected(
                new($"`{filter}` is not a valid test filter", "option -k", "use `-k \"cart and not slow\"`")
            )
            : FuelOf(parsed, fuel => new Invocation.Test([.. parsed.GetValue(_tests)!], fuel, filter, settings));
    }

    private string? WithValue(string variable) =>
        variable.Contains('=') ? variable
        : _variable(variable) is { } value ? $"{variable}={value}"
        : null;

    private Invocation FuelOf(ParseResult parsed, Func<long?, Invocation> go)
    {
        if (parsed.GetValue(_fuel) is not { } text)
            return go(null);
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) && count > 0
            ? go(count)
            : new Invocation.Rejected(
                new($"`{text}` is not a number of instructions", "option --fuel", "use `--fuel 10000000`")
            );
    }

    /// <summary>
    /// Counts the tool's own arguments. Everything after a program's file belongs to the program:
    /// <c>iridium order.py --verbose</c>.
    /// </summary>
    private int WordsUpToProgram(IReadOnlyList<string> words)
    {
        for (int count = 1; count < words.Count; count++)
        {
            ParseResult parsed = _root.Parse([.. words.Take(count)], NoResponseFiles);
            if (_clients.Contains(parsed.CommandResult.Command))
                break;
            bool isProgram =
                parsed.GetResult(_program) is { Tokens.Count: > 0 } || parsed.GetResult(_file) is { Tokens.Count: > 0 };
            if (isProgram && !words[count - 1].StartsWith('-'))
                return count;
        }
        return words.Count;
    }

    private string? OptionText(ParseResult parsed, Setting setting)
    {
        if (parsed.GetResult(_options[setting]) is not { Implicit: false } result)
            return null;
        return _options[setting] is Option<bool> flag
            ? result.GetValue(flag)
                ? "on"
                : "off"
            : result.Tokens.Count > 0
                ? result.Tokens[^1].Value
                : "";
    }

    private UserError? ErrorOf(ParseResult parsed)
    {
        bool isPbm = parsed.CommandResult.Command == _pbm;
        // An unknown option is parsed as a file name or as an unmatched token. Nothing after `--` is an option.
        IEnumerable<string> unmatched = new Argument[] { _program, _file, _source, _files, _tests, _tokenName }
            .SelectMany(argument => parsed.GetResult(argument)?.Tokens ?? [])
            .Select(token => token.Value)
            .Concat(_clients.OptionLikeArguments(parsed))
            .Except(parsed.Tokens.Select(token => token.Value).SkipWhile(word => word != "--"))
            .Concat(parsed.UnmatchedTokens);
        if (!isPbm && unmatched.FirstOrDefault(word => word.StartsWith('-') && word.Length > 1) is { } unknown)
            return Unknown(unknown, parsed.CommandResult.Command);
        if (!isPbm && parsed.UnmatchedTokens.FirstOrDefault() is { } extra)
            return new($"unexpected argument `{extra}`", "command line", "run `iridium --help`");
        if (parsed.Errors.Count == 0)
            return null;
        Command command = parsed.CommandResult.Command;
        string help = $"run `{FullName(command)} --help`";
        string? missing = command
            .Arguments.FirstOrDefault(argument =>
                argument.Arity.MinimumNumberOfValues > 0 && parsed.GetResult(argument) is null or { Tokens.Count: 0 }
            )
            ?.Name;
        if (NotAnInteger(parsed.Errors[0].Message) is { } fraction)
            return new(fraction, "command line", help);
        return missing is not null
            ? new($"<{missing}> is missing", FullName(command), help)
            : new(
                string.Join(' ', parsed.Errors[0].Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
                "command line",
                help
            );
    }

    /// <summary>Rewords the parser's message, which names a type of .NET.</summary>
    private static string? NotAnInteger(string message) =>
        message.Split('\'') is [_, var value, _, var name, _, var type, ..]
        && type.Contains("System.Int", StringComparison.Ordinal)
            ? $"`{name}` takes a whole number, not `{value}`"
            : null;

    private UserError Unknown(string word, Command command)
    {
        string name = word.Split('=')[0];
        string called = FullName(command);
        if (name == "--server" && called.StartsWith("iridium store", StringComparison.Ordinal))
            return new($"`{called}` uses the store itself, and asks no node", "option --server", "give --store");
        if (name == "--in-memory")
            return new("every deployment is durable", "option --in-memory", "remove the option");
        Command? owner = _root
            .Subcommands.Except(_operators.All)
            .FirstOrDefault(other => other.Options.Any(option => option.Name == name));
        if (!_clients.Contains(command) && owner is not null)
        {
            string way = command.Options.Any(option => option.Name == name) ? called : $"iridium {owner.Name}";
            return new($"`{name}` is not an option here", "command line", $"use `{way} {name} …`");
        }
        // Any single letter is similar to any other, so a suggestion would be noise.
        string? suggestion =
            name.Length <= 2 ? null : Vm.Assembly.Spelling.Nearest(name, command.Options.Select(o => o.Name));
        return new(
            $"`{name}` is not an option",
            "command line",
            suggestion is null
                ? $"run `{called} --help`"
                : $"did you mean {suggestion}? (`{called} --help` lists them all)"
        );
    }

    private string FullName(Command command) =>
        command == _root ? "iridium" : $"{FullName((Command)command.Parents.First())} {command.Name}";

    private static Option ToOption(Setting setting)
    {
        string[] letters = setting.Letter is { } letter ? [$"-{letter}"] : [];
        string description = $"{setting.Meaning} ({setting.Variable}{DefaultOf(setting)})";
        if (setting.Kind == SettingKind.Flag)
            return new Option<bool>(setting.Option, letters) { Description = description };
        var option = new Option<string>(setting.Option, letters)
        {
            Description = description,
            HelpName = setting.Kind.ToString().ToLowerInvariant(),
            Arity = ArgumentArity.ExactlyOne,
        };
        option.CompletionSources.Add(
            setting.Kind switch
            {
                SettingKind.Format => ["text", "json"],
                SettingKind.Isolation => ["dedicated", "in-process", "shared:"],
                SettingKind.Confinement => ["required", "preferred"],
                SettingKind.Level => SettingParser.Levels,
                _ => [],
            }
        );
        return option;
    }

    private static string DefaultOf(Setting setting) =>
        setting.Default.Length > 0 ? $", default {setting.Default}" : "";
}
