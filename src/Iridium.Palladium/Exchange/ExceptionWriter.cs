using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Serializes an exception for the caller of a program, with all exceptions that it refers to. What cannot be copied,
/// or does not fit, is left out, so writing never fails. <see cref="ExceptionReader"/> reads the result.
/// </summary>
/// <remarks>
/// The data is a tuple of entries, of which the first is the exception itself. <see cref="ExceptionPart"/> lists the
/// items of an entry. A value in an entry is bytes for serialized plain data, an integer for the exception with that
/// index, or a list or tuple of those two.
/// </remarks>
internal sealed class ExceptionWriter
{
    /// <summary>
    /// The detail that keeps an exception's original classes, in a program that has only a base of them.
    /// </summary>
    public const string RemoteClasses = "<classes>";

    /// <summary>Bounds the copy, because an exception can refer to all of a program's data.</summary>
    private const int MaxBytes = 2 << 20;

    /// <summary>Tracebacks do not count against <c>MaxBytes</c>, so their number has its own limit.</summary>
    private const int MaxTracebacks = 32;

    /// <summary>Tracebacks do not count against <c>MaxBytes</c>, so their length has its own limit.</summary>
    private const int MaxText = 8000;

    /// <summary>What an exception or a value counts against <see cref="MaxBytes"/>, beside its data.</summary>
    private const int ItemBytes = 32;

    /// <summary>
    /// A rejected value counts this much, and only the first few can be large, because finding out takes as long as
    /// writing it would.
    /// </summary>
    private const int RejectionBytes = 1024,
        LargeRejections = 8;

    private readonly List<(ExceptionObject Exception, TupleObject Classes)> _found = [];
    private readonly Dictionary<ExceptionObject, int> _indexes = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<ExceptionObject, string> _texts = new(ReferenceEqualityComparer.Instance);
    private long _bytesLeft = MaxBytes;
    private int _rejections;

    /// <param name="report">The result of the prelude's <c>report_uncaught</c>, which ends with the texts.</param>
    private ExceptionWriter(Value report)
    {
        if (report.Ref is not ListObject { Items: [.., { Ref: ListObject texts }] })
            return;
        for (int index = 0; index + 1 < texts.Count; index += 2)
        {
            if (texts[index].Ref is ExceptionObject exception && texts[index + 1].String is { } text)
                _texts[exception] = text;
        }
    }

    /// <param name="root">The exception that has ended the call.</param>
    /// <param name="report">The program's own description of it.</param>
    /// <param name="trace">Formats the frames of one exception, given its text if that is known.</param>
    public static byte[] ToBytes(ExceptionObject root, Value report, Func<ExceptionObject, string?, string> trace)
    {
        var writer = new ExceptionWriter(report);
        writer.Refer(root);
        List<Value> entries = [];
        while (entries.Count < writer._found.Count)
            entries.Add(writer.EntryOf(entries.Count, trace));
        return DataWriter.ToBytes(new TupleObject([.. entries]));
    }

    public static string NameOf(ClassObject type) => $"{type.Module}:{type.QualifiedName}";

    private static TupleObject ClassesOf(ExceptionObject exception) =>
        exception.Details?.Get(RemoteClasses).Ref as TupleObject
        ?? new TupleObject([
            .. exception.Class.Mro.Where(type => type != Classes.Object).Select(type => (Value)NameOf(type)),
        ]);

    private TupleObject EntryOf(int index, Func<ExceptionObject, string?, string> trace)
    {
        (ExceptionObject exception, TupleObject classes) = _found[index];
        string? text = _texts.GetValueOrDefault(exception) ?? exception.Details?.Get(TasksModule.RemoteText).String;
        var entry = new Value[Enum.GetValues<ExceptionPart>().Length];
        entry[(int)ExceptionPart.Classes] = classes;
        entry[(int)ExceptionPart.Cause] = exception.Cause is { } cause ? Refer(cause) : default;
        entry[(int)ExceptionPart.Context] = exception.Context is { } context ? Refer(context) : default;
        entry[(int)ExceptionPart.SuppressesContext] = exception.SuppressContext;
        entry[(int)ExceptionPart.Arguments] = ArgumentsOf(exception, out bool areComplete);
        entry[(int)ExceptionPart.HasOwnArguments] = areComplete;
        entry[(int)ExceptionPart.Attributes] = MembersOf(exception.Attributes, _ => true);
        // The object of an AttributeError can be the whole state of the program.
        entry[(int)ExceptionPart.Details] = MembersOf(exception.Details, name => name is not ("obj" or ['<', ..]));
        entry[(int)ExceptionPart.Text] = text is not null && TrySpend(text.Length) ? text : default(Value);
        string frames = index < MaxTracebacks ? trace(exception, text) : "";
        entry[(int)ExceptionPart.Traceback] = Excerpt.Of(frames, MaxText, "…\n");
        return new TupleObject(entry);
    }

    /// <summary>An argument that cannot be copied keeps its place, as the name of its class.</summary>
    private TupleObject ArgumentsOf(ExceptionObject exception, out bool areComplete)
    {
        List<Value> arguments = [];
        areComplete = exception.Details?.Contains(TasksModule.RemoteText) != true;
        foreach (Value argument in exception.Arguments.Items)
        {
            Value written = Write(argument);
            areComplete &= written.IsBound;
            if (!written.IsBound)
                written = Write($"<{Classes.Of(argument).Name} object>");
            if (!written.IsBound)
                break;
            arguments.Add(written);
        }
        return new TupleObject([.. arguments]);
    }

    /// <returns>The names and values in turn.</returns>
    private TupleObject MembersOf(DictObject? members, Func<string, bool> isCopied)
    {
        List<Value> written = [];
        for (int index = 0; index < (members?.End ?? 0) && TrySpend(1); index++)
        {
            if (!members!.IsAt(index) || members.KeyAt(index).String is not { } name || !isCopied(name))
                continue;
            if (TrySpend(name.Length) && Write(members.ItemAt(index)) is { IsBound: true } value)
                written.AddRange(name, value);
        }
        return new TupleObject([.. written]);
    }

    /// <returns>An unbound value if it is left out.</returns>
    private Value Write(Value value)
    {
        ReadOnlySpan<Value> items = value.Ref switch
        {
            ListObject list => list.Items,
            TupleObject tuple => tuple.Items,
            _ => [],
        };
        // A group keeps its members in a tuple within a tuple.
        if (
            items
            is [{ String: not null } message, { Ref: TupleObject { Items: [{ Ref: ExceptionObject }, ..] } } group]
        )
            return WriteItem(message) is { IsBound: true } first
                ? new TupleObject(first, Write(group))
                : default(Value);
        if (items is not [{ Ref: ExceptionObject }, ..])
            return WriteItem(value);
        List<Value> written = [];
        foreach (Value item in items)
        {
            if (WriteItem(item) is not { IsBound: true } one)
                break;
            written.Add(one);
        }
        return value.Ref is TupleObject ? new TupleObject([.. written]) : new ListObject([.. written]);
    }

    private Value WriteItem(Value value)
    {
        if (!TrySpend(ItemBytes))
            return default;
        if (value.Ref is ExceptionObject exception)
            return Refer(exception);
        long maxBytes = _rejections < LargeRejections ? _bytesLeft : Math.Min(_bytesLeft, RejectionBytes);
        if (DataWriter.TryToBytes(value, (int)maxBytes) is { } bytes)
        {
            _bytesLeft -= bytes.Length;
            return new BytesObject(bytes);
        }
        _rejections++;
        _bytesLeft -= RejectionBytes;
        return default;
    }

    /// <returns>The exception's index, or an unbound value if there is no room for it.</returns>
    private Value Refer(ExceptionObject exception)
    {
        if (_indexes.TryGetValue(exception, out int known))
            return (long)known;
        TupleObject classes = ClassesOf(exception);
        long bytes = ItemBytes + classes.Items.ToArray().Sum(name => 1L + (name.String?.Length ?? 0));
        if (!TrySpend(bytes) && _found.Count > 0)
            return default;
        _indexes.Add(exception, _found.Count);
        _found.Add((exception, classes));
        return _found.Count - 1L;
    }

    private bool TrySpend(long bytes)
    {
        if (bytes > _bytesLeft)
            return false;
        _bytesLeft -= bytes;
        return true;
    }
}

/// <summary>The items of an entry that <see cref="ExceptionWriter"/> writes. One that is absent is unbound.</summary>
/// <remarks>The numbers are stored.</remarks>
internal enum ExceptionPart
{
    /// <summary>The method resolution order, each class as <c>module:name</c>.</summary>
    Classes = 0,
    Arguments = 1,

    /// <summary>
    /// Whether the arguments are the original ones, from which the same class computes the same text.
    /// </summary>
    HasOwnArguments = 2,
    Attributes = 3,

    /// <summary>The fields of a built-in exception, such as <c>errno</c>.</summary>
    Details = 4,
    Cause = 5,
    Context = 6,
    SuppressesContext = 7,
    Text = 8,
    Traceback = 9,
}
