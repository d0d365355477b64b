using System.Diagnostics;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>What a node needs from a program: its callable functions, imports, size, clocks and host calls.</summary>
public sealed class OutsideCallTests
{
    private const string Shop = """
        import functools, json, helpers, crm
        from host import charge, refund as give_back
        from helpers import *
        from math import sqrt
        from decimal import Decimal
        from host import audit
        try:
            from helpers import fast
        except ImportError:
            fast = len

        def plain(): return crm.find()
        @functools.cache
        def cached(): return 1
        @logged
        def wrapped(): return 1
        assigned = lambda: 1
        partial = functools.partial(max, 0, 1)
        audit = logged(audit)
        class Own: pass
        def _private(): return 1
        pay, Money, Tool, number = charge, Decimal, helpers.Helper, 3
        """;

    private const string Helpers = """
        def logged(function): return lambda: 1
        def starred(): return 1
        def fast(): return 1
        class Helper: pass
        """;

    private static readonly byte[] NoArguments = PythonCalls.Arguments(ValueReader.For(Naming.Default), []);

    private static readonly HostFunctions Host = new HostFunctions()
        .Add("charge", () => 1)
        .Add("refund", () => 1)
        .Add("audit", () => 1)
        .Add("unused", () => 1)
        .Add("crm.find", () => 1)
        .Add("crm.unused", () => 1);

    [Theory]
    [InlineData("plain cached wrapped assigned partial audit", true)]
    [InlineData(
        "charge give_back pay sqrt Decimal Money Helper Tool starred logged fast json number print _private "
            + "__name__ Own",
        false
    )]
    public void Only_the_main_modules_own_functions_can_be_called(string names, bool isCallable) =>
        Assert.All(names.Split(' '), name =>
        {
            PythonCalls calls = Start(Shop).Calls;
            Exception? failure = Record.Exception(() => calls.Begin(name, NoArguments));
            if (isCallable)
                Assert.Null(failure);
            else
                Assert.IsType<MissingFunctionException>(failure);
        });

    [Fact]
    public void The_error_lists_the_programs_own_functions()
    {
        PythonCalls calls = Start(Shop).Calls;
        Assert.Equal(["assigned", "audit", "cached", "partial", "plain", "wrapped"], calls.Functions.Order());
        Assert.Equal(
            "The program has no function 'charge'. It has pay.",
            Assert
                .Throws<MissingFunctionException>(() =>
                    Start("from host import charge\ndef pay(): charge()").Calls.Begin("charge", NoArguments)
                )
                .Message
        );
    }

    [Fact]
    public void A_program_can_send_to_its_private_functions_and_such_a_call_can_be_undone()
    {
        (PythonMachine machine, PythonCalls calls) = Start(Shop);
        for (int call = 0; call < 2; call++)
        {
            calls.Begin("_private", NoArguments, isInternal: true);
            Run(machine);
        }
        Assert.Equal(1, calls.Convert<int>(machine.Values.Result));
        Assert.NotNull(calls.BeforeCall());
    }

    [Fact]
    public void An_image_names_the_host_functions_that_it_uses()
    {
        Assert.Equal(
            ["crm.find", "host.audit", "host.charge", "host.refund"],
            HostImports.Of(Start(Shop).Machine.Image).ToArray()
        );
        Assert.Empty(HostImports.Of(Start("import json, time\ntime.monotonic").Machine.Image));
        Assert.Equal(
            Host.Names.Where(name => name.StartsWith("crm.")),
            HostImports.Of(Start("import crm\ndef f(n): getattr(crm, n)").Machine.Image)
        );
    }

    [Fact]
    public void Measuring_counts_live_objects_and_changes_nothing()
    {
        const string Source = """
            class Base: pass
            for _ in range(3):
                class Child(Base): pass
            kept = "x" * 100_000 + str(Base)
            for _ in range(20): garbage = kept + "y"
            del garbage
            def count(): return len(Base.__subclasses__())
            """;
        (PythonMachine measured, PythonCalls calls) = Start(Source);
        (PythonMachine untouched, _) = Start(Source);
        Assert.InRange(calls.MeasureLiveBytes(), 200_000, 650_000);
        Assert.Equal(["count"], calls.Functions);
        Assert.Equal(Snapshot.Take(untouched), Snapshot.Take(measured));
    }

    [Theory]
    [InlineData("time time_ns gmtime", 0)]
    [InlineData("monotonic monotonic_ns perf_counter perf_counter_ns process_time process_time_ns", 1)]
    public void Intervals_use_the_monotonic_clock(string functions, int index) =>
        Assert.All(functions.Split(' '), function =>
        {
            PythonMachine machine = Start($"import time\ntime.{function}()").Machine;
            HostRequest request = Snapshot
                .Restore(Snapshot.Take(machine), machine.Image, machine.Limits)
                .Machine!.PendingRequest!.Value;
            Assert.Equal((HostRequestKind.Clock, index), (request.Kind, request.Index));
        });

    [Fact]
    public async Task Blocking_host_functions_run_outside_the_thread_pool_with_the_callers_activity()
    {
        const int Calls = 50;
        using var allBlocked = new Barrier(Calls);
        HostFunctions host = new HostFunctions().Add("block", () =>
            (
                allBlocked.SignalAndWait(TimeSpan.FromSeconds(30)),
                Thread.CurrentThread.IsThreadPoolThread,
                Activity.Current?.OperationName
            )
        );
        foreach (string? name in new[] { "first", null })
        {
            using Activity? activity = name is null ? null : new Activity(name).Start();
            object?[] results = await Task.WhenAll(
                Enumerable
                    .Range(0, Calls)
                    .Select(_ =>
                        host.Call(
                            host.Function("host.block")!,
                            [],
                            new(default(IdempotencyKey)),
                            mayBlock: false,
                            default
                        )
                    )
            );
            Assert.All(results, result => Assert.Equal((true, false, name), result));
        }
    }

    private static (PythonMachine Machine, PythonCalls Calls) Start(string source)
    {
        PythonScript script = PythonScript.Compile(
            source,
            find: name => name == "helpers" ? new PythonModule(Helpers, "helpers.py") : null,
            host: Host
        );
        Assert.Empty(script.Errors);
        var machine = new PythonMachine(Verifier.Verify(script.Image!, null, StandardLibrary.Instance).Image!);
        var calls = new PythonCalls(machine, new Limits(), Naming.Default, Host);
        Run(machine);
        Assert.Null(machine.Values.Exceptions.Uncaught);
        return (machine, calls);
    }

    private static void Run(PythonMachine machine) => Interpreter.Instance.Run(machine, 10_000_000, []);
}
