using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// Drives runtimes step by step in virtual time, for tests that look into a runtime or its journal. Nothing fails here,
/// and nothing is random. What crashes must not change is tested by the scenarios of Iridium.Simulator.
/// </summary>
internal sealed class RuntimeDriver
{
    /// <summary>The sender of the test's own requests.</summary>
    private const long Client = 1;

    private const int MaxSteps = 200_000;

    public static readonly TimeSpan StepDuration = TimeSpan.FromMicroseconds(250);

    private readonly Dictionary<string, DrivenProgram> _programs = [];
    private readonly List<DrivenRequest> _submitted = [];

    public DateTimeOffset Now { get; private set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public IEngine Engine { get; set; } = Interpreter.Instance;

    public int SliceFuel { get; set; } = 5000;

    /// <summary>Whether time no longer jumps ahead to the next timer.</summary>
    public bool IsTimeFrozen { get; set; }

    /// <summary>
    /// Whether a slice ends with each call or step of the event loop, so that an observer sees every state between two.
    /// </summary>
    public bool PausesBetweenSteps { get; init; }

    /// <summary>Creates the program that a call is the first to name, or returns null.</summary>
    public Func<string, DrivenProgram?>? Factory { get; set; }

    /// <summary>Performs what a program asks of its node, such as <c>start()</c>.</summary>
    public Func<DrivenProgram, HostCallRequest, HostResultData>? Node { get; set; }

    public IReadOnlyDictionary<string, DrivenProgram> Programs => _programs;

    public int Steps { get; private set; }

    /// <summary>The time at which a program next has something to do; null if none has a timer.</summary>
    public DateTimeOffset? NextWakeUp => _programs.Values.Min(program => program.Runtime.NextWakeUp);

    public static Invoke Invocation(string function, params object?[] arguments) =>
        new(function, PythonCalls.Arguments(ValueReader.For(Naming.Default), arguments), CallMode.Call);

    public DrivenProgram Add(string name, string source, ProgramKind kind = ProgramKind.Service)
    {
        var template = new Template { File = "program.py", Kind = (int)kind };
        return Add(name, new ProgramVersion(template, DrivenHost.Compile(source)));
    }

    public DrivenProgram Add(string name, ProgramVersion code)
    {
        _programs.Add(name, new DrivenProgram(this, name, sender: 1000 + _programs.Count, code));
        return _programs[name];
    }

    public DrivenRequest Call(string program, string function, params object?[] arguments) =>
        Submit(program, Invocation(function, arguments));

    public DrivenRequest Submit(string program, IRequest body)
    {
        long number = _submitted.Count + 1;
        long firstOpen = _submitted.Find(earlier => earlier.Response is null)?.Request.Number ?? number;
        var request = new DrivenRequest(program, body, Client, number, acknowledged: firstOpen);
        _submitted.Add(request);
        Deliver(request);
        return request;
    }

    public void Deliver(DrivenRequest request)
    {
        string name = request.Request.Program.Name;
        if ((_programs.GetValueOrDefault(name) ?? Factory?.Invoke(name)) is { } program)
            program.Receive(request);
        else
            request.Complete(new Failed(FailureKind.NotFound, $"There is no program '{request.Request.Program}'."));
    }

    public void Wait(TimeSpan time) => Now += time;

    /// <summary>
    /// Lets the programs take steps in turn until none has anything to do. Time jumps ahead whenever only a timer is
    /// left.
    /// </summary>
    /// <param name="until">Ends the run early.</param>
    public void Run(Func<bool>? until = null)
    {
        while (until?.Invoke() != true)
        {
            Assert.True(Steps < MaxSteps, "The programs do not come to rest.");
            DrivenProgram? next = _programs
                .Values.Where(program => program.NextStep is not null)
                .MinBy(one => one.LastStep);
            if (next is not null)
            {
                Steps++;
                next.TakeStep();
                Now += StepDuration;
            }
            else if (!IsTimeFrozen && NextWakeUp is { } wakeUp)
                Now = wakeUp;
            else
                break;
        }
    }
}
