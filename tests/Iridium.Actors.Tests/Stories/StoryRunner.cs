using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Queries;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Stories;

/// <summary>
/// Takes the steps of a <see cref="Story"/> in a <see cref="RuntimeDriver"/>, and so in virtual time.
/// </summary>
/// <remarks>
/// <code>
/// deploy VERSION [--force], rollback, spawn VERSION   [=> rejected WORD]
/// plan [not] TEXT                                     the latest plan contains the text
/// call KEY FUNCTION JSON..., result NAME              [=> JSON | => error WORD]
/// query KEY EXPRESSION, version KEY, output           [=> JSON | => error WORD]
/// send KEY FUNCTION JSON... as NAME, cancel NAME, line TEXT, kill, sleep SECONDS
/// </code>
/// </remarks>
internal sealed partial class StoryRunner
{
    private const string Name = "app";

    /// <summary>Bounds the wait for a story with a task that never waits.</summary>
    private const int MaxSettlingSteps = 300;

    private readonly Story _story;
    private readonly RuntimeDriver _driver = new()
    {
        SliceFuel = 100_000,
        IsTimeFrozen = true,
        PausesBetweenSteps = true,
    };
    private readonly List<string> _versions = [];
    private readonly Dictionary<string, DrivenRequest> _sent = [];
    private readonly List<(string Watcher, HostCallRequest.Watch Watch)> _watches = [];
    private readonly Dictionary<(string, string, string), PythonScript> _compiled = [];
    private readonly StringBuilder _transcript = new();
    private readonly RuntimeTools _tools = new(new ImageCache(), Interpreter.Instance);
    private readonly Dictionary<VerifiedImage, Blob> _blobs = [];
    private ProgramVersion? _current;
    private string _plan = "";

    public StoryRunner(Story story)
    {
        _story = story;
        _driver.Node = Perform;
        _driver.Factory = name => name.Split('/')[0] == Name ? Create(name, _current!) : null;
    }

    /// <summary>
    /// Whether the steps' expectations are checked. If not, a deploy that is expected to be rejected is left out.
    /// </summary>
    public bool Checks { get; init; } = true;

    /// <summary>Is called for each new program.</summary>
    public Action<DrivenProgram>? Created { get; set; }

    /// <summary>Returns the code of a deployed version, with text around its main module.</summary>
    public ProgramVersion Compile(int number, ProgramKind kind, string before = "", string after = "")
    {
        string version = _versions[number - 1];
        HostFunctions? host = _story.Read(version, "host") is null ? new DrivenHost().Functions : null;
        if (!_compiled.TryGetValue((version, before, after), out PythonScript? script))
        {
            _compiled[(version, before, after)] = script = PythonScript.Compile(
                $"{before}{_story.Read(version, "main")}{after}",
                $"{Name}.py",
                module =>
                    _story.Read(version, $"{module}.__init__") is { } package
                        ? new PythonModule(package, $"{module}/__init__.py", isPackage: true)
                    : _story.Read(version, module) is { } source ? new PythonModule(source, $"{module}.py")
                    : null,
                host
            );
        }
        var template = Template.For(
            script.Verified,
            Convert.ToHexString(script.Verified.Hash.Span),
            $"{Name}.py",
            kind
        );
        (template.Deployment, template.Version) = (Name, number);
        return new ProgramVersion(template, script.Verified);
    }

    /// <returns>The outcomes of all steps, and the output of all programs.</returns>
    public string Run()
    {
        foreach (string step in _story.Steps.Where(step => step is not ("" or ['#', ..])))
        {
            string[] parts = step.Split(" => ", 2);
            (bool succeeds, string outcome) = Take(parts[0], isRejected: parts is [_, ['r', 'e', 'j', ..]]);
            Settle();
            _transcript.Append($"{step}: {(succeeds ? outcome : "failed")}\n");
            bool isExpected =
                parts is not [_, var expected] ? succeeds
                : expected.Split(' ', 2) is ["error" or "rejected", var word]
                    ? !succeeds && outcome.Contains(word, StringComparison.Ordinal)
                : succeeds && JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(outcome));
            Assert.True(isExpected || !Checks, $"{step}\n    {outcome}");
        }
        foreach ((string name, DrivenProgram program) in _driver.Programs)
            _transcript.Append($"{name}: {LineNumber().Replace(program.Journal.Output, "")}\n");
        return $"{_transcript}";
    }

    private static (bool, string) OutcomeOf(byte[] value) =>
        (
            true,
            new ValueWriter(Naming.Default).Write<JsonElement>(DataReader.ToValue(Heap.Unlimited(), value)).GetRawText()
        );

    private static Invoke InvocationOf(string function, string arguments)
    {
        List<object?> values = [];
        for (
            var reader = new Utf8JsonReader(
                Encoding.UTF8.GetBytes(arguments),
                new JsonReaderOptions { AllowMultipleValues = true }
            );
            arguments.Length > 0 && reader.Read();

        )
            values.Add(JsonElement.ParseValue(ref reader));
        return RuntimeDriver.Invocation(function, [.. values]);
    }

    [GeneratedRegex(@" *\d+ \||(?<=\.py):\d+| +\|")]
    private static partial Regex LineNumber();

    private (bool Succeeds, string Outcome) Take(string step, bool isRejected)
    {
        string[] words = [.. step.Split(' ', 4), "", "", ""];
        string rest = step[words[0].Length..].TrimStart();
        switch (words[0])
        {
            case "deploy" or "spawn" or "rollback" when isRejected && !Checks:
                break;
            case "deploy" or "spawn":
                return Deploy(
                    words[1],
                    words[0] == "spawn" ? ProgramKind.OneShot : ProgramKind.Service,
                    forces: words[2] == "--force"
                );
            case "rollback":
                return Deploy(_versions[^2], ProgramKind.Service, forces: false);
            case "plan":
                return !Checks
                    ? (true, "")
                    : (
                        words[1] == "not"
                            ? !_plan.Contains(rest[4..], StringComparison.Ordinal)
                            : _plan.Contains(rest, StringComparison.Ordinal),
                        _plan
                    );
            case "call":
                return Await(_driver.Submit($"{Name}/{words[1]}", InvocationOf(words[2], words[3])));
            case "send":
                string[] named = $" {words[3]}".Split(" as ");
                _sent[named[1]] = _driver.Submit(
                    $"{Name}/{words[1]}",
                    InvocationOf(words[2], named[0].Trim()) with
                    {
                        Mode = CallMode.Send,
                    }
                );
                break;
            case "result" when _sent[rest].Response is Failed:
                return Await(_sent[rest]);
            case "result":
                return Await(AskAbout(rest, key => new GetResult(key, Waits: true)));
            case "cancel":
                AskAbout(rest, key => new CancelCall(key));
                break;
            case "query" or "version":
                return Query($"{Name}/{words[1]}", words[0] == "query" ? $"{words[2]} {words[3]}" : "info().version");
            case "line":
                _driver.Submit(Name, new WriteLine(rest));
                break;
            case "output":
                return (true, JsonSerializer.Serialize(_driver.Programs[Name].Journal.Output));
            case "kill":
                foreach (DrivenProgram program in _driver.Programs.Values)
                    program.Restart();
                break;
            case "sleep":
                Sleep(_driver.Now.AddSeconds(double.Parse(rest, CultureInfo.InvariantCulture)));
                break;
            default:
                throw new ArgumentException($"Unknown step: {step}");
        }
        return (true, "");
    }

    private void Settle()
    {
        int end = _driver.Steps + MaxSettlingSteps;
        _driver.Run(until: () => _driver.Steps > end);
    }

    private void Sleep(DateTimeOffset end)
    {
        while (_driver.Now < end)
        {
            DateTimeOffset next = _driver.NextWakeUp < end ? _driver.NextWakeUp.Value : end;
            _driver.Wait(TimeSpan.FromTicks(Math.Max(10, (next - _driver.Now).Ticks)));
            Settle();
        }
    }

    /// <summary>Makes a request about the call that was sent under a name.</summary>
    private DrivenRequest AskAbout(string name, Func<string, IRequest> requestForKey) =>
        _driver.Submit(_sent[name].Request.Program.Name, requestForKey(_sent[name].Key));

    private (bool, string) Await(DrivenRequest call)
    {
        _driver.IsTimeFrozen = false;
        _driver.Run(until: () => call.Response is not null);
        _driver.IsTimeFrozen = true;
        return call.Response is Returned returned
            ? OutcomeOf(returned.Value)
            : (false, call.Response is Failed failed ? $"{failed.Message}\n{failed.Traceback}" : $"{call}");
    }

    private (bool, string) Query(string name, string expression)
    {
        if (_driver.Programs.GetValueOrDefault(name)?.Runtime is not { Execution.Current: { } current } runtime)
            return (false, $"There is no program '{name}'.");
        _driver.Run(until: () => runtime.IsBlocked || runtime.IsBetweenSteps);
        try
        {
            var host = new QueryHost(
                runtime.Host.ResultWithoutEffect,
                _ => new HostReply.Milliseconds(0),
                runtime.Limits.CallFuel,
                runtime.Limits.PayloadBytes
            );
            current = runtime.Execution.Current!;
            var evaluation = new QueryEvaluation(
                QueryCompiler.Compile(current.Machine.Image, current.Module, expression),
                current.Python,
                host
            );
            while (true)
                if (evaluation.Run(Interpreter.Instance, runtime.Limits.CallFuel) is { } result)
                    return OutcomeOf(result);
        }
        catch (Exception failure) when (failure is PythonException or InvalidScriptException)
        {
            return (false, failure.Message);
        }
    }

    private (bool, string) Deploy(string version, ProgramKind kind, bool forces)
    {
        if (_versions is [.., var latest] && latest == version)
            return (true, "");
        _versions.Add(version);
        ProgramVersion target = Compile(_versions.Count, kind);
        DrivenProgram[] programs = [.. _driver.Programs.Values.Where(program => !program.Runtime.Execution.HasEnded)];
        var builder = new PlanBuilder(
            new Candidate(AsStored(target), null, _current is null ? null : AsStored(_current)),
            programs.Length
        );
        foreach (DrivenProgram program in Checks ? programs : [])
        {
            ProgramContext context = program.Context;
            ProgramVersion[] versions = [new(context.Template, context.Image!), .. context.OtherVersions!.Values];
            var history = new RecordedHistory(
                context.Id,
                [.. versions.DistinctBy(one => one.Template.Hash).Select(AsStored)],
                new StoredHistory([.. program.Journal.Snapshots], [.. program.Journal.Entries]),
                context.Options
            );
            Call[] watches =
            [
                .. _watches
                    .Where(one => one.Watcher == program.Context.Id.Name)
                    .Select(one => new Call
                    {
                        Function = one.Watch.Function,
                        Arguments = one.Watch.Arguments.ToByteString(),
                    }),
            ];
            var trial = new TryUpgrade(
                history,
                new OfferedVersion(AsStored(target), watches, Obstacle: null),
                Calls: 20,
                _driver.Now
            );
            builder.Add(context.Id, (UpgradeTried)_tools.Handle(trial, CancellationToken.None));
        }
        _plan = builder.Build().ToText();
        if (builder.Rejected > 0 && !forces)
        {
            _versions.RemoveAt(_versions.Count - 1);
            return (false, _plan);
        }
        _current = target;
        foreach (DrivenProgram program in programs)
            program.Deploy(target);
        if (kind == ProgramKind.OneShot && programs.Length == 0)
            Create(Name, target);
        return (true, "");
    }

    private StoredVersion AsStored(ProgramVersion version)
    {
        if (!_blobs.ContainsKey(version.Image))
            _blobs.Add(version.Image, Blob.Of(version.Image.ToBytes()));
        return new StoredVersion(version.Template, _blobs[version.Image]);
    }

    private DrivenProgram Create(string name, ProgramVersion code)
    {
        DrivenProgram program = _driver.Add(name, code);
        Created?.Invoke(program);
        return program;
    }

    /// <summary>Stands in for the node. Only a program that another one ends notifies its watchers.</summary>
    private HostResultData Perform(DrivenProgram caller, HostCallRequest request)
    {
        switch (request)
        {
            case HostCallRequest.Start start:
                string name = start.Name.Length > 0 ? start.Name : $"{start.Module}-{_driver.Programs.Count}";
                if (!_driver.Programs.ContainsKey(name))
                    Create(
                        name,
                        _current! with
                        {
                            Template = new Template(_current.Template)
                            {
                                Module = start.Module,
                                Kind = (int)ProgramKind.Service,
                            },
                        }
                    );
                return HostResultData.OfProgram(name);
            case HostCallRequest.Find find:
                return _driver.Programs.ContainsKey(find.Program)
                    ? HostResultData.OfProgram(find.Program)
                    : HostResultData.None;
            case HostCallRequest.Watch watch:
                _watches.Add((watch.Program ?? caller.Context.Id.Name, watch));
                break;
            case HostCallRequest.End end:
                _driver.Submit(end.Program, new Terminate { Graceful = new(Guid.NewGuid(), end.FreesName, end.Waits) });
                foreach (
                    (string watcher, HostCallRequest.Watch watch) in _watches.Where(one =>
                        one.Watch.Watched == end.Program
                    )
                )
                    _driver.Submit(watcher, new Invoke(watch.Function, watch.Arguments, CallMode.OneWay));
                _watches.RemoveAll(one => one.Watch.Watched == end.Program);
                break;
        }
        return HostResultData.None;
    }
}
