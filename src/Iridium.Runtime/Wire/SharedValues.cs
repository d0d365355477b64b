namespace Iridium.Runtime.Wire;

/// <summary>
/// The images and templates that a worker has received most recently. The writer and the reader of a connection each
/// have one, and make the same calls in the same order, so the writer always knows what the reader has.
/// </summary>
internal sealed class SharedValues
{
    /// <summary>A decoded image takes several times its size.</summary>
    private const long MaxBytes = 32 << 20;

    /// <summary>Using a value moves all later ones, so the list must stay short.</summary>
    private const int MaxCount = 256;

    /// <summary>
    /// The latest values are kept whatever their size, so that one large version is not sent for each instance.
    /// </summary>
    private const int MinCount = 4;

    /// <summary>
    /// A value is dropped once this many others have been asked for, or old versions would add up with each deploy.
    /// The two sides have no common clock. Sending a value again costs little beside that many requests.
    /// </summary>
    private const int MaxIdleUses = 2048;

    /// <summary>The least recently used comes first.</summary>
    private readonly OrderedDictionary<string, (object Value, int Bytes, long UsedAt)> _values = [];
    private long _bytes;
    private long _uses;

    private bool IsOldestUnwanted => _bytes > MaxBytes || _uses - _values.GetAt(0).Value.UsedAt > MaxIdleUses;

    public object? Find(string key)
    {
        _uses++;
        if (!_values.Remove(key, out (object Value, int Bytes, long UsedAt) entry))
            return null;
        _values.Add(key, entry with { UsedAt = _uses });
        return entry.Value;
    }

    public void Add(string key, object value, int bytes)
    {
        _values.Add(key, (value, bytes, _uses));
        _bytes += bytes;
        while (_values.Count > MaxCount || (_values.Count > MinCount && IsOldestUnwanted))
        {
            _bytes -= _values.GetAt(0).Value.Bytes;
            _values.RemoveAt(0);
        }
    }
}
