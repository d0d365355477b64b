using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>
/// Creates <c>re.error</c>, also named <c>re.PatternError</c>, which gives the position of an error in a pattern.
/// </summary>
internal static class RegexError
{
    public static ClassObject Class { get; } = new("PatternError", "re", Classes.Of(ErrorKind.Exception));

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, *args, **kwargs", ExceptionMembers.Construct },
            { "__init__", "self, msg, pattern=None, pos=None", Initialize },
        };

    /// <param name="pattern">The <c>str</c> or <c>bytes</c>.</param>
    /// <param name="codes">The pattern's characters.</param>
    /// <param name="position">The position, or -1 for the whole pattern.</param>
    [ChargedByCaller("The lengths of the message and the pattern.")]
    public static ProgramError At(string message, Value pattern, ReadOnlySpan<int> codes, int position)
    {
        string text = message;
        Value line = Value.None;
        Value column = Value.None;
        if (position >= 0)
        {
            ReadOnlySpan<int> before = codes[..Math.Min(position, codes.Length)];
            line = before.Count('\n') + 1;
            column = position - before.LastIndexOf('\n');
            text = string.Create(CultureInfo.InvariantCulture, $"{message} at position {position}");
            if (codes.Contains('\n'))
                text += string.Create(CultureInfo.InvariantCulture, $" (line {line.Bits}, column {column.Bits})");
        }
        Heap heap = Heap.Unlimited();
        var attributes = new DictObject(heap);
        attributes.Set(heap, "msg", message);
        attributes.Set(heap, "pattern", pattern);
        attributes.Set(heap, "pos", position < 0 ? Value.None : position);
        attributes.Set(heap, "lineno", line);
        attributes.Set(heap, "colno", column);
        return new ProgramError(new ExceptionObject(Class, text) { Attributes = attributes });
    }

    private static Value Initialize(ref NativeCall call)
    {
        ExceptionObject self = call.Object<ExceptionObject>(0);
        string message = call[1].String ?? "";
        string pattern = call[2].String ?? "";
        call.Work((message.Length + pattern.Length) / 8);
        if (!call.Memory(600 + 2L * message.Length + 4L * pattern.Length))
            return call.MemoryError();
        int position = call[2].IsNone || call[3].IsNone ? -1 : int.CreateSaturating(call.Integer(3));
        ExceptionObject made = At(message, call[2], CodePointText.ToCodes(pattern), position).Raised;
        self.Arguments = position < 0 ? new TupleObject([call[1]]) : made.Arguments;
        self.Attributes ??= new DictObject(call.Heap);
        foreach (string name in (string[])["pattern", "pos", "lineno", "colno"])
            self.Attributes.Set(call.Heap, name, made.Attributes!.Get(name));
        self.Attributes.Set(call.Heap, "msg", call[1]);
        return self.Class.IsBuiltIn ? self : Value.None;
    }
}
