using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Options;

/// <summary>A parsed command line.</summary>
public abstract record Invocation
{
    private Invocation()
    {
    }

    /// <summary>Run a node, with a shell or as a daemon.</summary>
    public sealed record Node(SettingResolver Settings) : Invocation;

    /// <summary>Run a program to its end, without a node.</summary>
    /// <param name="Arguments">The program's arguments.</param>
    /// <param name="Fuel">The instruction limit; <see langword="null"/> for none.</param>
    public sealed record RunProgram(
        string File, ImmutableArray<string> Arguments, long? Fuel, SettingResolver Settings) : Invocation
    {
        /// <summary>The program's environment variables, as <c>NAME=value</c>.</summary>
        public ImmutableArray<string> Environment { get; init; } = [];
    }

    /// <summary>Run a program in the debugger, without a node.</summary>
    public sealed record Debug(string File, ImmutableArray<string> Arguments) : Invocation;

    /// <summary>Report the errors in programs without running them.</summary>
    public sealed record Check(ImmutableArray<string> Files, SettingResolver Settings) : Invocation;

    /// <summary>Run the tests in files or folders.</summary>
    /// <param name="Fuel">The instruction limit of each test; <see langword="null"/> for the default limit of a call.</param>
    /// <param name="Filter">The <c>-k</c> expression; empty for all tests.</param>
    public sealed record Test(ImmutableArray<string> Paths, long? Fuel, string Filter, SettingResolver Settings) : Invocation;

    /// <summary>Compile a program to an image.</summary>
    /// <param name="Image">The file to write; <see langword="null"/> to derive it from the program's name.</param>
    /// <param name="IsShown">Whether to print the instructions instead.</param>
    public sealed record Build(string File, string? Image, bool IsShown) : Invocation;

    /// <summary>Run a cluster of several nodes on this machine.</summary>
    public sealed record Dev(int Nodes, SettingResolver Settings) : Invocation;

    /// <summary>Send a command to a running node's command endpoint.</summary>
    public sealed record Pbm(string Endpoint, IReadOnlyList<string> Words, SettingResolver Settings) : Invocation;

    /// <summary>Call a program's function through a running node.</summary>
    public sealed record Call(string Endpoint, string Program, string Function, IReadOnlyList<string> Arguments,
        string Tenant, SettingResolver Settings) : Invocation;

    /// <summary>Write stub files for the modules that programs can import on a running node.</summary>
    public sealed record Stubs(string Endpoint, string Folder) : Invocation;

    /// <summary>Create or migrate the store's schema.</summary>
    /// <param name="PrintsScript">Whether to print the SQL instead of running it.</param>
    public sealed record MigrateStore(bool PrintsScript, SettingResolver Settings) : Invocation;

    /// <summary>The command line is invalid.</summary>
    public sealed record Rejected(UserError Error) : Invocation;

    /// <summary>Help or the version was requested, and has been printed.</summary>
    public sealed record Answered(ExitCode Code) : Invocation;
}

/// <summary>
/// Parses the command line. System.CommandLine tokenizes it and prints help. Values remain strings until <see cref="SettingParser"/>
/// validates them, so that options, environment variables and files produce the same errors.
/// </summary>
public sealed class IridiumCommand
{
    public const int MostDevNodes = 16;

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
            "Program: Python, assembly text, or an image; - is standard input. What follows it is the program's",
    };

    private readonly Argument<string> _source = new("program") { Description = "Program: Python or assembly text" };

    private readonly Argument<string[]> _files = new("programs")
    {
        Description = "Programs, Python or assembly text, or folders of them",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Argument<string[]> _tests = new("files")
    {
        Description = "Files, folders, or file::test; without any, this folder",
        Arity = ArgumentArity.ZeroOrMore,
        DefaultValueFactory = _ => ["."],
    };

    private readonly Option<string> _filter = new("-k")
    {
        Description = "Only the tests with this in their names: -k \"cart and not slow\"",
        HelpName = "words",
    };

    private readonly Option<string> _image = new("--image", "-o")
    {
        Description = "File to write the image to; without it, the program's name with the ending .pie",
    };

    private readonly Option<bool> _show = new("--show")
    {
        Description = "Print the instructions, each below the line it came from, and write nothing",
    };

    private readonly Option<string[]> _environment = new("--env")
    {
        Description = "Gives the program an environment variable; a name alone passes yours on. It sees no others",
        HelpName = "NAME[=value]",
    };

    private readonly Option<string> _fuel = new("--fuel")
    {
        Description = "Instructions after which the program is ended; without it, it may compute for ever",
        HelpName = "count",
    };

    private readonly Option<string> _devNodes = new("--nodes")
    {
        Description = $"How many nodes, 1 to {MostDevNodes}",
        DefaultValueFactory = _ => "3",
    };

    private readonly Argument<string[]> _pbmWords = new("words")
    {
        Description = "host:port of a node's command endpoint, then the command; `help` lists them",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Argument<string> _called = new("program") { Description = "The instance: deployment, or deployment/key" };

    private readonly Argument<string> _function = new("function") { Description = "One of its functions" };

    private readonly Argument<string[]> _arguments = new("arguments")
    {
        Description = "JSON, or plain texts; name=value gives one by its name",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Argument<string> _folder = new("folder")
    {
        Description = "Where to write them: beside the programs; without it, this folder",
        DefaultValueFactory = _ => ".",
    };

    private readonly Option<string> _node = new("--node")
    {
        Description = "Command endpoint of a node; it prints it when it starts",
        HelpName = "host:port",
        DefaultValueFactory = _ => "127.0.0.1:9110",
    };

    private readonly Option<string> _tenant = new("--tenant")
    {
        Description = "The program's tenant",
        HelpName = "name",
        DefaultValueFactory = _ => Actors.ProgramId.DefaultTenant,
    };

    private readonly Option<bool> _script = new("--script") { Description = "Print the SQL instead of running it" };

    private readonly Argument<string> _shell = new("shell")
    {
        Description = "bash, zsh or fish",
    };

    private readonly Func<string, string?> _variable;
    private readonly Func<string, FileSettings> _open;
    private readonly RootCommand _root;
    private readonly Command _run;
    private readonly Command _check;
    private readonly Command _test;
    private readonly Command _build;
    private readonly Command _debug;
    private readonly Command _dev;
    private readonly Command _pbm;
    private readonly Command _call;
    private readonly Command _stubs;
    private readonly Command _migrate = new("migrate", "Create the store's tables, or migrate them to this version");

    /// <param name="variable">Reads an environment variable.</param>
    /// <param name="open">Opens the configuration file of this name.</param>
    public IridiumCommand(Func<string, string?> variable, Func<string, FileSettings> open)
    {
        _variable = variable;
        _open = open;
        _root = new RootCommand("""
            Runs programs, in Python or in assembly, as actors of a cluster.

              iridium                      a node, with its shell
              iridium order.py 5 --draft   a program alone; what follows its name is the program's
              iridium -                    the same, from standard input
            """);
        _root.Arguments.Add(_program);
        foreach (Setting setting in SettingTable.All) _root.Options.Add(_options[setting]);
        _run = new Command("run", "Run a program to its end, as `iridium order.py` does, with limits");
        _run.Arguments.Add(_file);
        _run.Options.Add(_fuel);
        _run.Options.Add(_environment);
        foreach (Setting setting in RunSettings) _run.Options.Add(_options[setting]);
        _check = new Command("check", "Tell what is wrong with programs, without running them");
        _check.Arguments.Add(_files);
        _check.Options.Add(_options[SettingTable.Output]);
        _test = new Command("test", "Run tests, written as for pytest or unittest: of files, or of test_*.py in folders");
        _test.Arguments.Add(_tests);
        _test.Options.Add(_filter);
        _test.Options.Add(_fuel);
        _test.Options.Add(_options[SettingTable.Output]);
        _test.Options.Add(_options[SettingTable.ConfigFile]);
        _build = new Command("build", "Make an image of a program, which any node runs");
        _build.Arguments.Add(_source);
        _build.Options.Add(_image);
        _build.Options.Add(_show);
        _debug = new Command("debug", "Run a program step by step: breakpoints, listing, registers, trace");
        _debug.Arguments.Add(_file);
        _dev = new Command("dev", "Start a cluster of several nodes on this machine, and open the first one's shell");
        _dev.Options.Add(_devNodes);
        _pbm = new Command("pbm", "Send a command to a running node, in the manner of Petabridge.Cmd");
        _pbm.Arguments.Add(_pbmWords);
        _pbm.TreatUnmatchedTokensAsErrors = false;
        _call = new Command("call", "Call a function of a started program: iridium call counter add 5");
        _call.Arguments.Add(_called);
        _call.Arguments.Add(_function);
        _call.Arguments.Add(_arguments);
        _call.Options.Add(_node);
        _call.Options.Add(_tenant);
        _call.Options.Add(_options[SettingTable.Output]);
        _stubs = new Command("stubs",
            "Write .pyi files of what a running node offers its programs: editors and `iridium check` read them");
        _stubs.Arguments.Add(_folder);
        _stubs.Options.Add(_node);
        foreach (Setting setting in DevSettings) _dev.Options.Add(_options[setting]);
        _pbm.Options.Add(_options[SettingTable.Output]);
        // The actions do nothing. They only distinguish a command from a request for help or the version.
        foreach (Command command in new[] { _root, _run, _check, _test, _build, _debug, _dev, _call, _stubs, _migrate, _pbm })
            command.SetAction(_ => 0);
        _root.Subcommands.Add(_run);
        _root.Subcommands.Add(_check);
        _root.Subcommands.Add(_test);
        _root.Subcommands.Add(_build);
        _root.Subcommands.Add(_debug);
        _root.Subcommands.Add(_dev);
        _root.Subcommands.Add(_call);
        _root.Subcommands.Add(_stubs);
        _root.Subcommands.Add(Store());
        _root.Subcommands.Add(_pbm);
        _root.Subcommands.Add(Completion());
    }

    private Command Store()
    {
        _migrate.Options.Add(_script);
        foreach (Setting setting in new[] { SettingTable.Store, SettingTable.ConfigFile, SettingTable.DataRoot })
            _migrate.Options.Add(_options[setting]);
        return new Command("store", "Manage the database of named programs") { _migrate };
    }

    private Command Completion()
    {
        _shell.AcceptOnlyFromAmong([.. CompletionScripts.ByShell.Keys]);
        var completion =
            new Command("completion", "Print what makes Tab complete these words: source <(iridium completion bash)");
        completion.Arguments.Add(_shell);
        return completion;
    }

    private static IEnumerable<Setting> DevSettings =>
        [SettingTable.ConfigFile, SettingTable.DataRoot, SettingTable.Store, SettingTable.LogLevel, SettingTable.LogFile,
            SettingTable.Output];

    private static IEnumerable<Setting> RunSettings => [SettingTable.ConfigFile, SettingTable.Output];

    public Invocation Read(IReadOnlyList<string> words)
    {
        int own = WordsUpToProgram(words);
        ImmutableArray<string> arguments = [.. words.Skip(own)];
        ParseResult parsed = _root.Parse([.. words.Take(own)]);
        if (parsed.Action is not ParseErrorAction && parsed.Action != parsed.CommandResult.Command.Action)
            return new Invocation.Answered((ExitCode)parsed.Invoke());
        if (ErrorOf(parsed) is { } error) return new Invocation.Rejected(error);

        if (parsed.GetValue(_shell) is { } shell)
        {
            Console.Out.Write(CompletionScripts.ByShell[shell]);
            return new Invocation.Answered(ExitCode.Ok);
        }
        SettingResolver settings = new(s => OptionText(parsed, s), _variable, _open);
        if (parsed.CommandResult.Command == _pbm)
        {
            string[] rest = [.. parsed.GetValue(_pbmWords) ?? [], .. parsed.UnmatchedTokens];
            return rest.Length > 0
                ? new Invocation.Pbm(rest[0], rest[1..], settings)
                : new Invocation.Rejected(new("no node is named", "iridium pbm",
                    "say `iridium pbm 127.0.0.1:9110 cluster show`; a node prints its endpoint when it starts"));
        }
        if (parsed.CommandResult.Command == _call)
            return new Invocation.Call(parsed.GetValue(_node)!, parsed.GetValue(_called)!, parsed.GetValue(_function)!,
                parsed.GetValue(_arguments) ?? [], parsed.GetValue(_tenant)!, settings);
        if (parsed.CommandResult.Command == _stubs)
            return new Invocation.Stubs(parsed.GetValue(_node)!, parsed.GetValue(_folder)!);
        if (parsed.CommandResult.Command == _migrate) return new Invocation.MigrateStore(parsed.GetValue(_script), settings);
        if (parsed.CommandResult.Command == _check)
            return new Invocation.Check([.. parsed.GetValue(_files)!], settings);
        if (parsed.CommandResult.Command == _test) return TestOf(parsed, settings);
        if (parsed.CommandResult.Command == _build)
            return new Invocation.Build(parsed.GetValue(_source)!, parsed.GetValue(_image), parsed.GetValue(_show));
        if (parsed.CommandResult.Command == _debug) return new Invocation.Debug(parsed.GetValue(_file)!, arguments);
        if (parsed.CommandResult.Command == _run)
            return FuelOf(parsed, fuel => new Invocation.RunProgram(parsed.GetValue(_file)!, arguments, fuel, settings)
            {
                Environment = [.. (parsed.GetValue(_environment) ?? []).Select(WithValue).OfType<string>()],
            });
        if (parsed.CommandResult.Command == _dev)
        {
            string nodes = parsed.GetValue(_devNodes) ?? "";
            return SettingParser.CountOf(nodes) is >= 1 and <= MostDevNodes and int count
                ? new Invocation.Dev(count, settings)
                : new Invocation.Rejected(new($"`{nodes}` is not a number of nodes", "option --nodes",
                    $"give a number from 1 to {MostDevNodes}"));
        }
        return parsed.GetValue(_program) is { } file
            ? new Invocation.RunProgram(file, arguments, null, settings)
            : new Invocation.Node(settings);
    }

    private Invocation TestOf(ParseResult parsed, SettingResolver settings)
    {
        string filter = parsed.GetValue(_filter) ?? "";
        return TestFilter.Matches(filter, "") is null
            ? new Invocation.Rejected(new($"`{filter}` is not a choice of tests", "option -k", "say `-k \"cart and not slow\"`"))
            : FuelOf(parsed, fuel => new Invocation.Test([.. parsed.GetValue(_tests)!], fuel, filter, settings));
    }

    private string? WithValue(string variable) =>
        variable.Contains('=') ? variable : _variable(variable) is { } value ? $"{variable}={value}" : null;

    private Invocation FuelOf(ParseResult parsed, Func<long?, Invocation> go)
    {
        if (parsed.GetValue(_fuel) is not { } text) return go(null);
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) && count > 0
            ? go(count)
            : new Invocation.Rejected(
                new($"`{text}` is not a number of instructions", "option --fuel", "say `--fuel 10000000`"));
    }

    /// <summary>
    /// Counts the tool's own arguments. Everything after a program's file belongs to the program: <c>iridium order.py --verbose</c>.
    /// </summary>
    private int WordsUpToProgram(IReadOnlyList<string> words)
    {
        for (int count = 1; count < words.Count; count++)
        {
            ParseResult parsed = _root.Parse([.. words.Take(count)]);
            bool isProgram =
                parsed.GetResult(_program) is { Tokens.Count: > 0 } || parsed.GetResult(_file) is { Tokens.Count: > 0 };
            if (isProgram && !words[count - 1].StartsWith('-')) return count;
        }
        return words.Count;
    }

    private string? OptionText(ParseResult parsed, Setting setting)
    {
        if (parsed.GetResult(_options[setting]) is not { Implicit: false } result) return null;
        return _options[setting] is Option<bool> flag
            ? result.GetValue(flag) ? "on" : "off"
            : result.Tokens.Count > 0 ? result.Tokens[^1].Value : "";
    }

    private UserError? ErrorOf(ParseResult parsed)
    {
        bool isPbm = parsed.CommandResult.Command == _pbm;
        // An unknown option is parsed as a file name or as an unmatched token. Nothing after `--` is an option.
        IEnumerable<string> unmatched = new Argument[] { _program, _file, _source, _files, _tests, _folder }
            .SelectMany(argument => parsed.GetResult(argument)?.Tokens ?? []).Select(token => token.Value)
            .Except(parsed.Tokens.Select(token => token.Value).SkipWhile(word => word != "--")).Concat(parsed.UnmatchedTokens);
        if (!isPbm && unmatched.FirstOrDefault(word => word.StartsWith('-') && word.Length > 1) is { } unknown)
            return Unknown(unknown, parsed.CommandResult.Command);
        if (!isPbm && parsed.UnmatchedTokens.FirstOrDefault() is { } extra)
            return new($"`{extra}` is one word too many", "command line", "run `iridium --help`");
        if (parsed.Errors.Count == 0) return null;
        Command command = parsed.CommandResult.Command;
        string help = $"run `{FullName(command)} --help`";
        string? missing = command.Arguments.FirstOrDefault(
            argument => argument.Arity.MinimumNumberOfValues > 0
                && parsed.GetResult(argument) is null or { Tokens.Count: 0 })?.Name;
        return missing is not null
            ? new($"<{missing}> is missing", $"iridium {command.Name}", help)
            : new(string.Join(' ', parsed.Errors[0].Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
                "command line", help);
    }

    private UserError Unknown(string word, Command command)
    {
        string name = word.Split('=')[0];
        string called = FullName(command);
        if (_root.Subcommands.FirstOrDefault(other => other.Options.Any(option => option.Name == name)) is { } owner)
        {
            string way = command.Options.Any(option => option.Name == name) ? called : $"iridium {owner.Name}";
            return new($"`{name}` is not an option here", "command line", $"say `{way} {name} …`");
        }
        // Any single letter is similar to any other, so a suggestion would be noise.
        string? meant = name.Length <= 2 ? null : Spelling.Nearest(name, command.Options.Select(o => o.Name));
        return new($"`{name}` is not an option", "command line",
            meant is null ? $"run `{called} --help`" : $"did you mean {meant}? (`{called} --help` lists them all)");
    }

    private string FullName(Command command) =>
        command == _root ? "iridium" : $"{FullName((Command)command.Parents.First())} {command.Name}";

    private static Option ToOption(Setting setting)
    {
        string[] letters = setting.Letter is { } letter ? [$"-{letter}"] : [];
        string description = $"{setting.Meaning} ({setting.Variable}{DefaultOf(setting)})";
        if (setting.Kind == SettingKind.Flag)
            return new Option<bool>(setting.Option, letters) { Description = description };
        return new Option<string>(setting.Option, letters)
        {
            Description = description,
            HelpName = setting.Kind.ToString().ToLowerInvariant(),
            Arity = ArgumentArity.ExactlyOne,
        };
    }

    private static string DefaultOf(Setting setting) =>
        setting.Default.Length > 0 ? $", default {setting.Default}" : "";
}
