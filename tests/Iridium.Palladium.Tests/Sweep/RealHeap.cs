using System.Reflection;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Sums the real sizes of objects by walking through their .NET fields. That gives the collector's number without being
/// disturbed by other tests in the process.
/// </summary>
/// <param name="skipsShared">Whether to stop at the objects that all programs share.</param>
internal sealed class RealHeap(bool skipsShared = false)
{
    /// <summary>How many times its counted size a heap may really take.</summary>
    public const double MaxRatio = 1.65;

    private readonly Dictionary<Type, (long Bytes, FieldInfo[] References)> _layouts = [];
    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private (long Bytes, Path? Path) _largest;

    public IEnumerable<object> Objects => _seen;

    /// <summary>The last fields on the way to the largest object.</summary>
    public string PathToLargest
    {
        get
        {
            List<string> fields = [];
            for (Path? path = _largest.Path; path is not null && fields.Count < 8; path = path.Parent)
                fields.Insert(0, $"{path.Field.DeclaringType!.Name}.{path.Field.Name}");
            return string.Join(" → ", fields);
        }
    }

    public bool HasMet(Type type) => _layouts.ContainsKey(type);

    /// <summary>Adds the objects that are reachable from this one and were not seen before.</summary>
    /// <returns>Their bytes.</returns>
    public long Add(object? root)
    {
        long total = 0;
        for (
            var waiting = new Stack<(object?, Path?)>([(root, null)]);
            waiting.TryPop(out (object? Item, Path? Path) next);

        )
        {
            (object? item, Path? path) = next;
            if (item is null or Type or Delegate or Pointer or Meter or FunctionBody or ProgramCode or LibraryIndex)
                continue;
            if (
                skipsShared && item is HeapObject { Mark: HeapObject.Shared }
                || !item.GetType().IsValueType && !_seen.Add(item)
            )
                continue;
            long bytes;
            if (item is string text)
                bytes = 22 + 2L * text.Length;
            else if (item is Array array)
            {
                Type element = array.GetType().GetElementType()!;
                bytes = 24 + (long)array.Length * RuntimeHelpers.SizeOf(element.TypeHandle);
                if (array is Value[] values)
                    Array.ForEach(values, value => waiting.Push((value.Ref, path)));
                else if (!element.IsPrimitive)
                    foreach (object? one in array)
                        waiting.Push((one, path));
            }
            else
            {
                (bytes, FieldInfo[] references) = LayoutOf(item.GetType());
                foreach (FieldInfo field in references)
                    waiting.Push((field.GetValue(item), new Path(field, path)));
            }
            total += bytes;
            if (bytes > _largest.Bytes)
                _largest = (bytes, path);
        }
        return total;
    }

    private (long Bytes, FieldInfo[] References) LayoutOf(Type type)
    {
        if (_layouts.TryGetValue(type, out var known))
            return known;
        List<FieldInfo> fields = [];
        for (Type? one = type; one is not null; one = one.BaseType)
            fields.AddRange(
                one.GetFields(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                )
            );
        long bytes = type.IsValueType
            ? 0
            : (16 + fields.Sum(field => RuntimeHelpers.SizeOf(field.FieldType.TypeHandle)) + 7) / 8 * 8;
        return _layouts[type] = (
            bytes,
            [.. fields.Where(field => !field.FieldType.IsPrimitive && !field.FieldType.IsEnum)]
        );
    }

    private sealed record Path(FieldInfo Field, Path? Parent);
}
