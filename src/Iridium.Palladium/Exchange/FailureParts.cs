using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Records in an exception which step has raised it, and reads that when the exception ends a call.</summary>
internal static class FailureParts
{
    /// <summary>A chain can be a cycle, and a group can have any size.</summary>
    private const int MaxParts = 100;

    /// <summary>Snapshots keep a detail with such a name. Programs cannot see it, and callers do not get it.</summary>
    private const string StepDetail = "<step>";

    /// <summary>The attribute that <c>iridium.http.py</c> gives the error for a response's status.</summary>
    private const string ResponseAttribute = "_failed_step";

    public static void Mark(ExceptionObject exception, Guid step, int seed)
    {
        var heap = Heap.Unlimited(seed);
        exception.Details ??= new DictObject(heap);
        exception.Details.Set(heap, StepDetail, $"{step:N}");
    }

    /// <inheritdoc cref="FailurePart.Identity"/>
    public static int IdentityOf(ExceptionObject exception) =>
        HashCode.Combine(
            Excerpt.Of(exception.Class.Name),
            Excerpt.Of(HostResultData.Of(exception).Message),
            StepOf(exception)
        );

    public static List<FailurePart> Of(ExceptionObject raised)
    {
        List<FailurePart> parts = [];
        var waiting = new Queue<(ExceptionObject, bool)>([(raised, false)]);
        while (parts.Count < MaxParts && waiting.Count > 0)
        {
            (ExceptionObject exception, bool isReplaced) = waiting.Dequeue();
            bool isTimeout = exception.Class == Classes.Of(ErrorKind.TimeoutError);
            parts.Add(new FailurePart(IdentityOf(exception), StepOf(exception), isTimeout, isReplaced));
            if ((exception.Cause ?? exception.Context) is { } earlier)
                waiting.Enqueue((earlier, true));
            if (exception.Attributes?.Get("_parts").Ref is not TupleObject { Items: [_, { Ref: TupleObject group }] })
                continue;
            foreach (Value member in group.Items[..Math.Clamp(MaxParts - waiting.Count, 0, group.Count)])
                if (member.Ref is ExceptionObject part)
                    waiting.Enqueue((part, isReplaced));
        }
        return parts;
    }

    private static Guid StepOf(ExceptionObject exception)
    {
        string? mark = exception.Details?.Get(StepDetail).String ?? exception.Attributes?.Get(ResponseAttribute).String;
        return Guid.TryParse(Excerpt.Of(mark ?? ""), out Guid step) ? step : Guid.Empty;
    }
}
