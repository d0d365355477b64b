using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// A string with placeholders that only user code can fill. Without placeholders, it is complete immediately. Otherwise
/// the prelude receives a list with strings at even indexes and placeholders at odd ones.
/// </summary>
internal struct PendingText(Heap heap)
{
    public TextBuffer Buffer = new(heap);

    private ListObject? _parts;

    public readonly bool HasPlaceholders => _parts is not null;

    /// <param name="placeholder">The data that the prelude needs to fill the placeholder.</param>
    public void AddPlaceholder(TupleObject placeholder)
    {
        _parts ??= new ListObject(heap.Meter);
        _parts.Add(heap, Take());
        heap.Meter.Take(TupleObject.BytesFor(placeholder.Count));
        _parts.Add(heap, placeholder);
    }

    /// <summary>Returns the string, or the list if there are placeholders.</summary>
    public Value Finish()
    {
        if (_parts is null)
            return Buffer.Finish();
        _parts.Add(heap, Take());
        Buffer.Release();
        return _parts;
    }

    /// <summary>
    /// Completes a call with the string, or defers to a prelude function that fills the placeholders.
    /// </summary>
    public Value Finish(ref NativeCall call, string prelude) =>
        HasPlaceholders ? call.Defer(prelude, Finish()) : Finish();

    private Value Take()
    {
        string text = heap.Meter.CopyString(Buffer.Written);
        Buffer.Truncate(0);
        return text;
    }
}
