using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Iridium.Samples;

internal sealed record Rule(string Name, string Text);

internal sealed record Line(string Item, int Count, int Cents);

internal sealed record Order(string Customer, string Country, Line[] Lines);

/// <param name="Rule">The name of the rule that reported it.</param>
internal sealed record Problem(string Rule, string Text);

/// <summary>The customers' rules, compiled when they are saved.</summary>
internal sealed class RuleBook
{
    private const string First = """
        def check(order):
            if order.country not in ("DE", "FR", "NL"):
                return [f"we do not deliver to {order.country}"]
            return [f"{line.count} of {line.item} are too many" for line in order.lines if line.count > in_stock(line.item)]
        """;

    /// <summary>A rule can be the body of check(order) or define it. in_stock needs no import.</summary>
    private static readonly ProgramShape Shape = new() { Entry = "check(order)", Prelude = "from host import in_stock" };

    private static readonly HostFunctions Host = new HostFunctions().Add("in_stock", (string item) => item.Length * 10);

    /// <summary>A rule that exceeds these limits is aborted, and the shop continues.</summary>
    private static readonly Limits Limits = new() { Fuel = 1_000_000, Memory = 4 << 20, Output = 1 << 16 };

    private readonly ConcurrentDictionary<string, (Rule Rule, PythonProgram Program)> _rules = [];

    public RuleBook() => Save(new Rule("delivery", First));

    public IEnumerable<Rule> Rules => _rules.Values.Select(one => one.Rule).OrderBy(rule => rule.Name);

    /// <returns>The rule's errors; empty if it can be saved.</returns>
    public string[] Check(Rule rule) => TryStart(rule, out _);

    public string[] Save(Rule rule)
    {
        string[] errors = TryStart(rule, out PythonProgram? program);
        if (program is not null) _rules[rule.Name] = (rule, program);
        return errors;
    }

    public IEnumerable<Problem> ProblemsOf(Order order)
    {
        foreach ((Rule rule, PythonProgram program) in _rules.Values.OrderBy(one => one.Rule.Name))
        {
            string[] found;
            try
            {
                found = program.Call<string[]?>("check", order) ?? [];
            }
            catch (PythonException failed)
            {
                // A failing rule is reported as a problem, so the order is not lost.
                found = [$"the rule failed: {failed.Message}"];
            }
            foreach (string text in found) yield return new Problem(rule.Name, text);
        }
    }

    private static string[] TryStart(Rule rule, out PythonProgram? program)
    {
        program = null;
        PythonScript script = PythonScript.Compile(rule.Text, $"{rule.Name}.py", host: Host, shape: Shape);
        if (!script.Errors.IsEmpty) return [.. script.Errors.Select(error => error.ToText())];
        try
        {
            program = script.Start(Limits);
            return [];
        }
        catch (PythonException failed)
        {
            return [failed is UncaughtException uncaught ? uncaught.Traceback : failed.Message];
        }
    }
}
