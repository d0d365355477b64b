using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// A text with gaps that only the program can fill. If there are none it is finished at once; else the prelude gets a list of texts
/// with, at its odd places, what belongs between them.
/// </summary>
internal struct PendingText(Meter meter)
{
    public TextBuffer Buffer = new(meter);

    private ListObject? _parts;

    public readonly bool HasPlaceholders => _parts is not null;

    /// <param name="gap">What the prelude needs to know to fill it.</param>
    public void AddPlaceholder(TupleObject gap)
    {
        _parts ??= new ListObject(meter);
        _parts.Add(meter, Take());
        meter.Take(TupleObject.BytesFor(gap.Count));
        _parts.Add(meter, gap);
    }

    /// <summary>The text, or the list.</summary>
    public Value Finish()
    {
        if (_parts is null) return Buffer.Finish();
        _parts.Add(meter, Take());
        Buffer.Release();
        return _parts;
    }

    /// <summary>Ends a call with the text, or with a function of the prelude that fills the gaps.</summary>
    public Value Finish(ref NativeCall call, string prelude) => HasPlaceholders ? call.Defer(prelude, Finish()) : Finish();

    private Value Take()
    {
        string text = Buffer.Written.ToString();
        meter.Take(32 + 2L * text.Length);
        Buffer.Truncate(0);
        return text;
    }
}
