using Iridium.Palladium.Exchange;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;
using Xunit.Abstractions;

namespace Iridium.Palladium.Tests.Upgrades;

public class UpgradeTests(ITestOutputHelper output)
{
    private const string Cards =
        "class Card:\n def name(self): return 'old'\ncards = []\ndef use(): cards.append(Card())\n"
        + "def show(): return [card.name() for card in cards]\n";

    [Fact]
    public void Lookups_that_were_cached_before_an_upgrade_find_the_new_members()
    {
        const string Source = """
            class Base:
                rate = 1
                def __init__(self): self.made = 1
                def name(self): return 1
            class Derived(Base): pass
            items = []
            def use(): items.append(Derived())
            def watch():
                while True: yield items[0].rate, Derived.rate, items[0].name(), Derived().made
            watcher = watch()
            def show(): return next(watcher)
            """;
        var program = new UpgradedProgram(Source);
        program.Call("use");
        for (int turn = 0; turn < 3; turn++)
            Assert.Equal("(1, 1, 1, 1)", program.Call("show"));
        program.Upgrade(Source.Replace("1", "2", StringComparison.Ordinal));
        Assert.Equal("(2, 2, 2, 2)", program.Call("show"));
    }

    [Fact]
    public void A_string_that_was_being_built_is_a_plain_string_in_the_new_version()
    {
        var program = new UpgradedProgram(
            "text = ''\ndef grow():\n    global text\n    text = 'a'\nfor i in range(300): text += 'abc'"
        );
        program.Upgrade(
            "text = ''\ndef grow():\n    global text\n    text = 'a'\ndef show(): return [type(text).__name__]"
        );
        Assert.Equal("['str']", program.Call("show"));
    }

    /// <summary>The frame would otherwise be suspended into a generator that has no registers.</summary>
    [Fact]
    public void A_running_generator_is_not_replaced_by_its_definition()
    {
        const string Source = """
            import time
            def start(function):
                started = function()
                if __name__ != "__main__": started.close()
                return started
            @start
            def running():
                time.time()
                yield 1
            if __name__ == "__main__": next(running)
            """;
        var machine = new PythonMachine(UpgradedProgram.Compile(Source));
        Assert.Equal(Stop.Waiting, Interpreter.Instance.Run(machine, 100_000, []).Stop);

        UpgradeResult result = Upgrader.Run(
            new UpgradeRequest(machine, UpgradedProgram.Compile($"{Source}\nV = 2"), new UpgradedProgram(""))
        );

        Vm.Values.ValueMachine values = Assert.IsType<UpgradeResult.Upgraded>(result).Machine.Values;
        Assert.Contains(values.Stack.Frames, frame => frame.Generator is { IsRunning: true, IsCompleted: false });
    }

    [Fact]
    public void A_removed_variable_is_set_aside_and_comes_back_unless_it_is_pruned()
    {
        var program = new UpgradedProgram(Cards);
        program.Call("use");
        Assert.Contains("`cards`", Assert.Single(program.Upgrade("x = 1").Warnings));
        Assert.Empty(program.Upgrade("x = 2").Warnings);
        program.Upgrade(Cards.Replace("'old'", "'new'"));
        Assert.Equal("['new']", program.Call("show"));
        program.Upgrade("x = 1", prune: true);
        program.Upgrade(Cards);
        Assert.Equal("[]", program.Call("show"));
    }

    [Fact]
    public void Migrations_run_once_in_order_and_see_what_earlier_ones_assigned()
    {
        const string Second = """
            from iridium import migration, upgrading
            names = []
            def show(): return names, upgrading()
            @migration
            def read(old):
                global count
                count = len(old["cards"])
                names.extend(card.name() for card in old["cards"])
            @migration
            def count_them(old): names.append((old["count"], upgrading()))
            """;
        var program = new UpgradedProgram(Cards);
        program.Call("use");
        UpgradeReport report = program.Upgrade(Second);
        Assert.Equal(["read", "count_them"], report.Migrations.ToArray());
        Assert.Empty(report.Warnings);
        Assert.Equal(UpgradedProgram.Compile(Second).Hash.ToArray(), program.Machine.Image.Hash.ToArray());
        program.Upgrade("names = []");
        Assert.Empty(program.Upgrade(Second).Migrations);
        Assert.Equal("(['old', (1, True)], False)", program.Call("show"));
    }

    [Theory]
    [InlineData("@dataclass\nclass Invoice:\n    FIELD: int = 0\n    pass")]
    [InlineData("class Invoice:\n    def __init__(self):\n        self.FIELD = 0\n    pass")]
    public void Old_code_that_uses_a_renamed_attribute_is_reported_unless_a_property_has_the_old_name(string type)
    {
        string source = $"""
            from dataclasses import dataclass
            {type}
            invoice = Invoice()
            def collect():
                yield
                invoice.FIELD = 100
                yield
            run = collect()
            def use():
                next(run)
                return invoice.FIELD
            """;
        string renamed =
            source.Replace("FIELD", "settled")
            + "\nfrom iridium import migration\n@migration\n"
            + "def rename(old): invoice.settled = vars(invoice).pop('paid')";
        (var plain, var forwarding) = (
            new UpgradedProgram(source.Replace("FIELD", "paid")),
            new UpgradedProgram(source.Replace("FIELD", "paid"))
        );
        plain.Call("use");
        forwarding.Call("use");

        Assert.StartsWith(
            "old code in collect() at line 9 of version 1 assigns the attribute `paid`, which Invoice no longer has",
            Assert.Single(plain.Upgrade(renamed).Warnings, IsOfOldCode)
        );
        Assert.DoesNotContain(
            forwarding
                .Upgrade(
                    renamed.Replace(
                        "pass",
                        "paid = property(lambda self: self.settled, lambda self, value: setattr(self, "
                            + "'settled', value))"
                    )
                )
                .Warnings,
            IsOfOldCode
        );
        Assert.Equal("100", forwarding.Call("use"));

        static bool IsOfOldCode(string warning) => warning.StartsWith("old code", StringComparison.Ordinal);
    }

    [Fact]
    public void Old_code_is_reported_and_shows_its_own_lines()
    {
        const string First =
            "def price(n): return n\ndef steps():\n    yield 1\n    yield price(1)\nrun = steps()\n"
            + "def use(): return next(run)";
        var program = new UpgradedProgram(First);
        program.Call("use");
        UpgradeReport report = program.Upgrade(
            "\n\n\ndef price(n, tax): return n\ndef steps(): yield\nrun = steps()\ndef use(): return next(run)"
        );
        Assert.Equal(
            new WaitingCode
            {
                Function = "steps",
                File = "app.py",
                Line = 3,
                Version = 1,
            },
            Assert.Single(report.OldCode)
        );
        Assert.Contains(
            "old code in steps() at line 4 of version 1 calls price() with arguments that no longer fit: `tax` "
                + "is missing",
            report.Warnings
        );
        Assert.Contains("4 |     yield price(1)", program.Call("use"));
    }

    [Fact]
    public void A_script_is_upgraded_while_it_waits_for_input()
    {
        const string First =
            "class A: pass\ndef f(): return 10\nif __name__ == '__main__':\n    n = 0\n    while True:\n"
            + "        input()\n        n += f()\n        print(n, 10, __name__, A)\n";
        var program = new UpgradedProgram(First, isScript: true);
        program.Enter("");
        program.Upgrade(
            First.Replace("10", "20") + "from iridium import migration\n@migration\ndef more(old):\n global n; n += 100"
        );
        program.Upgrade(First.Replace("10", "30"));
        Assert.Equal("10 10 __main__ <class '__main__.A'>\n140 10 __main__ <class '__main__.A'>\n", program.Enter(""));
    }

    [Theory]
    [InlineData("def other(seat): pass", "a timer for expire(), which the new version does not have")]
    [InlineData("def expire(seat, reason): pass", "no longer accepts its arguments: `reason` is missing")]
    public void A_timer_needs_its_function(string source, string expected)
    {
        var program = new UpgradedProgram("def expire(seat): pass");
        program.Held.Add(
            new HeldCall("a timer", "expire", PythonCalls.Arguments(ValueReader.For(Naming.Default), ["a1"]))
        );
        Assert.Contains(expected, program.Reject(source));
        program.Upgrade("def expire(seat, reason=''): pass");
    }

    [Fact]
    public async Task A_task_survives_a_version_without_asyncio()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                import asyncio
                gate = asyncio.Event()
                tasks = []
                def fee(): return 1
                async def work():
                    await gate.wait()
                    await asyncio.sleep(0)
                    return fee()
                def begin(): tasks.append(asyncio.create_task(work()))
                """
            )
            .Start();
        program.Call("begin");
        program.Upgrade(
            PythonScript.Compile("gate = None\ntasks = []\ndef fee(): return 2\ndef release(): gate.set()")
        );
        program.Call("release");
        Assert.Throws<MissingFunctionException>(() => program.Call("work"));
        Assert.Throws<UpgradeRejectedException>(() => program.Upgrade(PythonScript.Compile("1 / 0")));
        program.Upgrade(
            PythonScript.Compile("tasks = []\ndef fee(): return 2\nasync def result(): return await tasks[0]")
        );
        Assert.Equal(2, await program.CallAsync<int>("result"));
    }

    [Trait("Category", "Long")]
    [Fact]
    public void Two_hundred_upgrades_leave_nothing_behind()
    {
        static string Version(int number) =>
            $"RATE = {number}\ndef fee{number}(): pass\ndef steps():\n while True: yield {number}\n"
            + $"run = steps()\n{Cards}";
        var program = new UpgradedProgram(Version(0));
        var fresh = new UpgradedProgram(Version(200));
        for (int call = 0; call < 20; call++)
            Assert.Equal(fresh.Call("use"), program.Call("use"));
        for (int number = 1; number <= 200; number++)
            program.Upgrade(Version(number));
        double snapshot = (double)Snapshot.Take(program.Machine).Length / Snapshot.Take(fresh.Machine).Length;
        double image = (double)program.Machine.Image.ToBytes().Length / fresh.Machine.Image.ToBytes().Length;
        output.WriteLine($"After 200 upgrades: snapshot x{snapshot:F3}, image x{image:F3}");
        Assert.InRange(Math.Max(snapshot, image), 0, 1.1);
    }

    [Fact]
    public void Adding_a_comment_changes_no_output_at_any_point()
    {
        const string Source = """
            import itertools, random, re, uuid
            from collections import Counter, defaultdict, deque
            from dataclasses import dataclass
            from decimal import Decimal
            from enum import Enum
            random.seed(3)
            Kind = Enum("Kind", "A B")
            @dataclass(frozen=True)
            class Key:
                kind: Kind
            class Plain: pass
            PATTERN, ids, seen, totals, last = re.compile("a+"), itertools.count(), Counter(), defaultdict(lambda: Decimal(0)), deque(maxlen=2)
            def lines():
                for number in filter(None, ids): yield number, input()
            if __name__ == "__main__":
                for number, line in lines():
                    key = Key(random.choice(list(Kind)))
                    seen[key] += 1
                    totals[Plain] += Decimal(number) / 3
                    last.append(Plain())
                    print(seen, totals[Plain], last, PATTERN.findall(line), id(Key), hash(lines))
            """;
        (var plain, var upgraded) = (
            new UpgradedProgram(Source, isScript: true),
            new UpgradedProgram(Source, isScript: true)
        );
        for (int count = 1; count <= 5; count++)
        {
            UpgradeReport report = upgraded.Upgrade(string.Concat(Enumerable.Repeat("# note\n", count)) + Source);
            Assert.Empty(report.Changed.Concat(report.Added).Concat(report.Removed).Concat(report.Warnings));
            Assert.Empty(report.OldCode);
            Assert.Equal(plain.Enter("baab"), upgraded.Enter("baab"));
        }
    }
}
