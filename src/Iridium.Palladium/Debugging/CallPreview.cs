using Iridium.Palladium.Exchange;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>Formats the serialized arguments and results of calls as Python would print them, shortened.</summary>
/// <param name="machine">Any Python machine. The data does not become part of it.</param>
internal sealed class CallPreview(Machine machine)
{
    /// <summary>Keeps a preview short. An ellipsis stands for the remaining arguments.</summary>
    private const int MaxArguments = 8;

    private ValueMachine Values => ((PythonMachine)machine).Values;

    /// <summary>Formats what <see cref="PythonCalls.Arguments"/> serialized, without parentheses.</summary>
    public string Arguments(ReadOnlyMemory<byte> data) =>
        Read(data).Ref switch
        {
            TupleObject { Count: 2 } given => Arguments(given),
            TupleObject { Count: 1 } plan when Parts(plan[0]) is [var positional, var named] => Join([
                .. PartsOf(positional),
                .. PartsOf(named).Chunk(2).Select(pair => $"{pair[0].Trim('\'')}={pair[^1]}"),
            ]),
            _ => "…",
        };

    public string Arguments(IEnumerable<Value> positional) => Join(positional.Select(Of));

    public string Value(ReadOnlyMemory<byte> data) =>
        Read(data) is { IsBound: true } value ? ValuePreview.Of(Values, value) : "…";

    /// <summary>
    /// Describes the host call that a machine has requested. A call to another program is shown as that call.
    /// </summary>
    public (string Function, string Arguments) HostCall(TupleObject call)
    {
        string function = call[0].String ?? "";
        TupleObject given = call[1].Ref as TupleObject ?? TupleObject.Empty;
        return function switch
        {
            "iridium.call" when given.Count > 2 && given[2].Ref is TupleObject { Count: 2 } passed => (
                $"{given[0].String}.{given[1].String}",
                Arguments(passed)
            ),
            "iridium.send" when given.Count > 3 && given[3].Ref is TupleObject { Count: 2 } passed => (
                $"send {given[1].String}.{given[2].String}",
                Arguments(passed)
            ),
            "iridium.link" when given.Count > 3 && given[3].Ref is TupleObject { Count: 2 } passed => (
                function,
                $"{given[1].String}.{given[2].String}({Arguments(passed)})".TrimStart('.')
            ),
            _ => (function, Join(given.Items.ToArray().Select(Of))),
        };
    }

    /// <summary>Returns the positional arguments of a call; none if it has others too.</summary>
    public static Value[] PositionalOf(object? arguments) =>
        arguments is TupleObject { Count: 2 } given && given[1].Ref is not DictObject { Count: > 0 }
            ? ItemsOf(given[0])
            : [];

    /// <summary>Returns the items of a tuple; none for any other value.</summary>
    public static Value[] ItemsOf(Value data) => data.Ref is TupleObject items ? items.Items.ToArray() : [];

    /// <summary>Returns an item of a dict that <see cref="Read"/> has returned; an unbound value without one.</summary>
    public static Value FieldOf(Value data, string name) => (data.Ref as DictObject)?.Get(name) ?? default;

    private string Arguments(TupleObject given)
    {
        IEnumerable<string> named = given[1].Ref is DictObject keywords
            ? keywords.Indexes.Select(index => $"{keywords.KeyAt(index).String}={Of(keywords.ItemAt(index))}")
            : [];
        return Join(ItemsOf(given[0]).Select(Of).Concat(named));
    }

    /// <summary>
    /// Formats a plan, by which the program constructs an argument from its own classes. See <c>build_argument</c> in
    /// the prelude.
    /// </summary>
    private string Planned(Value plan)
    {
        var step = (TupleObject)plan.Ref!;
        if (step.Count == 1)
            return Of(step[0]);
        IEnumerable<string> parts = PartsOf(plan);
        if (step[2].Ref is TupleObject keys)
            parts = parts.Select((part, index) => $"{keys[index].String}={part}");
        return step[1].String switch
        {
            "list" => $"[{Join(parts)}]",
            "dict" => $"{{{Join(parts.Chunk(2).Select(pair => $"{pair[0]}: {pair[^1]}"))}}}",
            var name => $"{name}({Join(parts)})",
        };
    }

    private IEnumerable<string> PartsOf(Value plan) =>
        ((TupleObject)plan.Ref!) switch
        {
            { Count: > 1 } => Parts(plan).Select(Planned),
            var plain when plain[0].Ref is DictObject dict => dict.Indexes.SelectMany(index =>
                new[] { Of(dict.KeyAt(index)), Of(dict.ItemAt(index)) }
            ),
            var plain => ItemsOf(plain[0]).Select(Of),
        };

    private static Value[] Parts(Value plan) =>
        plan.Ref is TupleObject { Count: > 3 } step ? step.Items[3..].ToArray() : [];

    private string Of(Value value) => ValuePreview.Of(Values, value);

    private static string Join(IEnumerable<string> arguments) =>
        string.Join(", ", arguments.Take(MaxArguments + 1).Select((text, index) => index < MaxArguments ? text : "…"));

    /// <returns>An unbound value if the data is corrupt or too large.</returns>
    public static Value Read(ReadOnlyMemory<byte> data)
    {
        try
        {
            return DataReader.ToHostValue(data);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or InvalidCastException)
        {
            return default;
        }
    }
}
