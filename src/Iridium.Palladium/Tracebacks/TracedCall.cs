using System.Text;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tracebacks;

/// <summary>A frame that an exception passed through.</summary>
/// <param name="Module">The module of its function.</param>
/// <param name="Position">The source range that was executing.</param>
/// <param name="Values">The variables that the range mentions, formatted as <c> order = {…}</c>.</param>
internal sealed record TracedCall(ModuleCode Module, CodePosition Position, string Values)
{
    /// <summary>The values share one line of the traceback, which must stay readable.</summary>
    private const int MaxValues = 5;

    /// <summary>No fuel pays for a traceback, so only the start of a long range is looked at.</summary>
    private const int MaxCodeLength = 1000;

    public string File => Module.File;

    /// <summary>The source line, if the image includes it.</summary>
    public string Source => Module.LineOf(Position.Line);

    /// <summary>It is computed on demand, because a traceback shows few of its thousands of frames.</summary>
    public string FirstLineOfCode => CodeAt(Module, Position, lastLine: Math.Min(Position.Line, Position.EndLine));

    public bool IsSameLocation(TracedCall other) => (File, Position) == (other.File, other.Position);

    /// <summary>Returns an exception's frames, innermost first, without library frames.</summary>
    /// <param name="machine">The machine that the exception ended.</param>
    /// <param name="exception">Any exception in the chain.</param>
    /// <param name="isLast">
    /// Whether this exception ended the program, so that its frames and variables might still exist.
    /// </param>
    public static IEnumerable<TracedCall> Of(ValueMachine machine, ExceptionObject exception, bool isLast)
    {
        bool isFirst = true;
        int count = exception.Traceback.Count;
        for (int index = 0; index < count; index++)
        {
            (int number, int instruction) = exception.Traceback[index];
            FunctionBody body = machine.Program.Functions[number];
            ModuleCode module = machine.Program.SourceOf(body.Code);
            if (module.IsLibrary)
                continue;
            CodePosition position = body.PositionOf(instruction);
            // The last entry is the outermost frame that still exists.
            int depth = count - index;
            string values =
                isFirst && isLast && depth <= machine.Stack.Depth
                    ? ValuesIn(machine, body.Code, depth, CodeAt(module, position, position.EndLine))
                    : "";
            yield return new TracedCall(module, position, values);
            isFirst = false;
        }
    }

    private static string CodeAt(ModuleCode module, CodePosition position, int lastLine)
    {
        string first = module.LineOf(position.Line);
        int start = Math.Clamp(position.Column - 1, 0, first.Length);
        var code = new StringBuilder();
        for (int line = position.Line; line <= lastLine && code.Length < MaxCodeLength; line++, start = 0)
        {
            string text = module.LineOf(line);
            int end = line == position.EndLine ? Math.Clamp(position.EndColumn - 1, start, text.Length) : text.Length;
            if (line > position.Line)
                code.Append('\n');
            code.Append(text, start, Math.Min(end - start, MaxCodeLength - code.Length));
        }
        return code.ToString();
    }

    private static string ValuesIn(ValueMachine machine, FunctionCode function, int depth, string code)
    {
        DictObject locals = machine.Introspection.LocalsOf(depth, HostHeap.Create());
        var text = new StringBuilder();
        int shown = 0;
        foreach ((string name, string? attribute) in NamesInCode.Of(code))
        {
            Value value = locals.Get(name);
            bool isLocal = function.Variables.Any(variable => variable.Name == name);
            if (!value.IsBound && !isLocal && machine.Program.SlotOf(function.Module, name) is >= 0 and var slot)
                value = machine.Globals[slot];
            if (attribute is not null)
                value = value.Ref is InstanceObject self ? self.GetAttribute(attribute) : default;
            // The values of functions, classes and modules add no information.
            if (!value.IsBound || value.Ref is FunctionObject or NativeFunction or ClassObject or ModuleObject)
                continue;
            text.Append(shown == 0 ? " " : ", ").Append(name);
            if (attribute is not null)
                text.Append('.').Append(attribute);
            text.Append(" = ").Append(ValuePreview.Of(machine, value));
            shown++;
            if (shown == MaxValues)
                break;
        }
        return text.ToString();
    }
}
