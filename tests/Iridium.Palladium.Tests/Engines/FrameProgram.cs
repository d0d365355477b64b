using System.Text;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>
/// A random program that switches frames in every way: its generators, coroutines and special methods resume, throw
/// into and close each other. Each call of its function <c>run</c> returns a checksum of all that has happened.
/// </summary>
internal sealed class FrameProgram
{
    private const int Functions = 8;

    private const string Driver = """
        import types
        pool, kept, state = [], [], [SEED, 0, 0]
        def draw(count):
            state[0] = (state[0] * 1103515245 + 12345) % 2**31
            return (state[0] >> 8) % count
        def note(*items):
            for item in items:
                number = item if type(item) is int else len(type(item).__name__) if isinstance(item, BaseException) else 1
                state[1] = (state[1] * 31 + number) % 1_000_003
            return state[1]
        def pick(): return pool[draw(len(pool))]
        def keep(item):
            kept.append(item)
            return item
        def make(): return keep([FUNCTIONS][draw(COUNT)](draw(9)))
        def deep(levels, x): return deep(levels - 1, x) if levels else act()
        def error(): return [ValueError, KeyError, GeneratorExit, StopIteration, StopAsyncIteration][draw(5)]()
        @types.coroutine
        def pause(): return (yield 7)
        class Box:
            def __init__(self, item): self.item = item
            def __await__(self): return self.item
            def __iter__(self): return self.item
            def __aiter__(self): return self.item
            def __add__(self, other): return act()
            def __getitem__(self, key): return next(self.item)
            def __bool__(self): return act() % 2 == 0
            def __enter__(self): return act()
            def __exit__(self, *failure): return act() % 2
            async def __aenter__(self): return await keep(pause())
            async def __aexit__(self, *failure): return await keep(pause())
            first = property(lambda self: next(self.item))
        class Pipe:
            def __init__(self, item): self.item = item
            def __iter__(self): return self
            __await__ = __iter__
            def __next__(self): return self.send(None)
            def send(self, value): return self.item.send(value)
            def throw(self, failure, *rest): return self.item.throw(failure)
            def close(self): act()
        def loop(items):
            for item in items: return item
        def replace(item): pool[draw(len(pool))] = keep(item)
        OPERATIONS = [
            next, next, loop, lambda x: len([y for y in x]), lambda x: any(x), lambda x: x.send(None), lambda x: x.send(None), lambda x: x.send(3),
            lambda x: x.throw(error()), lambda x: x.close(), lambda x: replace(make()), lambda x: replace(make()), lambda x: x.gi_yieldfrom.close(),
            lambda x: x.throw(StopIteration(5)), lambda x: x.throw(error()), lambda x: x.cr_await.close(), lambda x: replace(x.__await__()),
            lambda x: replace(x.__anext__()), lambda x: replace(x.asend(4)), lambda x: replace(x.athrow(error())), lambda x: replace(x.aclose()),
        ]
        def act():
            if state[2] <= 0: return 0
            state[2] -= 1
            try: return note(OPERATIONS[draw(len(OPERATIONS))](pick()))
            except BaseException as failure: return note(failure)
        def run():
            del kept[:-200]
            while len(pool) < 5: pool.append(make())
            state[2] = 60
            while state[2] > 0: act()
            return state[1]

        """;

    private readonly StringBuilder _text = new();
    private Random _random = null!;
    private Kind _kind;
    private int _variables;

    [Flags]
    private enum Kind
    {
        Generator = 1,
        Coroutine = 2,
    }

    /// <param name="version">Later versions have other bodies, or kinds, for some of the functions.</param>
    public static string Generate(int seed, int version = 0)
    {
        var program = new FrameProgram();
        for (int number = 0; number < Functions; number++)
            program.WriteFunction(number, new Random((seed * Functions + number) * 16 + (version + number) / 3));
        return program._text
            + Driver
                .Replace("SEED", $"{seed}")
                .Replace("COUNT", $"{Functions}")
                .Replace("FUNCTIONS", string.Join(", ", Enumerable.Range(0, Functions).Select(number => $"f{number}")));
    }

    private void WriteFunction(int number, Random random)
    {
        _random = random;
        _kind = Choose(Kind.Generator, Kind.Generator, Kind.Generator, Kind.Coroutine, Kind.Coroutine | Kind.Generator);
        // Frames of very different sizes make a mix-up visible.
        _variables = Choose(1, 2, 5, 20, 60);
        Line(0, $"{(_kind.HasFlag(Kind.Coroutine) ? "async " : "")}def f{number}(v0):");
        for (int variable = 1; variable < _variables; variable++)
            Line(1, $"v{variable} = v0 + {variable}");
        WriteBlock(1);
        Line(1, Suspension());
        WriteBlock(1);
        if (_kind.HasFlag(Kind.Generator))
            Line(1, $"yield {Variable()}");
    }

    private void WriteBlock(int level)
    {
        for (int left = _random.Next(1, 4); left > 0; left--)
        {
            if (level > 3 || _random.Next(5) < 3)
                Line(level, Statement());
            else
                WriteCompound(level);
        }
    }

    private void WriteCompound(int level)
    {
        string prefix = _kind.HasFlag(Kind.Coroutine) ? Choose("", "async ") : "";
        string[] clauses = Choose<string[]>(
            ["try", "finally"],
            ["try", $"except {Choose("BaseException", "Exception", "GeneratorExit", "StopIteration")}"],
            ["try", "except BaseException", "else", "finally"],
            [$"{prefix}with Box(0)"],
            [$"{prefix}for {Variable()} in {Source()}"],
            ["for _ in range(3)"],
            ["if Box(0)", "else"]
        );
        foreach (string clause in clauses)
        {
            Line(level, clause + ":");
            WriteBlock(level + 1);
        }
    }

    private string Statement() =>
        _random.Next(12) switch
        {
            < 5 => Suspension(),
            5 => $"if draw(3) == 0: "
                + $"{Choose("raise error()", "raise", _kind == (Kind.Generator | Kind.Coroutine) ? "return" : $"return {Variable()}")}",
            6 => $"note({Variable()}, len('a' * draw(9_000)), {Variable()})",
            _ =>
                $"{Variable()} = note({Variable()}, {Choose(
            "act()", "deep(draw(150), 0)", "Box(0) + 1", "Box(pick())[0]", "Box(pick()).first", "next(pick(), 5)", "max(1, 2, key=lambda x: act())",
            "sum(keep(act() for _ in range(2)))", "note(*[act(), 1], **{})")}, {Variable()})",
        };

    private string Suspension() =>
        $"{Variable()} = note({Variable()}, ({(
        _kind.HasFlag(Kind.Generator) && _random.Next(3) > 0 ? $"yield {Variable()}"
        : _kind == Kind.Generator ? $"yield from {Source()}" : $"await {Choose("keep(pause())", "keep(pause())", Source())}")}), {Variable()})";

    /// <summary>
    /// A generator that makes others could run forever, so making one spends the driver's allowance of actions.
    /// </summary>
    private string Source() =>
        Choose(
            "pick()",
            "Box(pick())",
            "Pipe(pick())",
            "(make() if act() else 0)",
            "Pipe(make() if act() else 0)",
            "keep(x for x in (1, 2))",
            "Box(iter((1, 2)))"
        );

    private string Variable() => $"v{_random.Next(_variables)}";

    private T Choose<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private void Line(int level, string text) => _text.Append(' ', 4 * level).Append(text).Append('\n');
}
