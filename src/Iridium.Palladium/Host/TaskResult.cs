using System.Reflection;

namespace Iridium.Palladium.Host;

/// <summary>Waits for what a function returns, whatever kind of task it is.</summary>
internal static class TaskResult
{
    /// <param name="returned">What the function is declared to return.</param>
    /// <param name="result">What it gives in the end.</param>
    /// <returns>Null if that is there at once.</returns>
    public static Func<object, Task<object?>>? For(Type returned, out Type result)
    {
        result = returned;
        if (returned == typeof(Task) || returned == typeof(ValueTask))
        {
            result = typeof(void);
            return returned == typeof(Task) ? OfTask : OfValueTask;
        }
        if (!returned.IsGenericType) return null;
        Type kind = returned.GetGenericTypeDefinition();
        if (kind != typeof(Task<>) && kind != typeof(ValueTask<>)) return null;
        result = returned.GenericTypeArguments[0];
        string method = kind == typeof(Task<>) ? nameof(OfTaskOf) : nameof(OfValueTaskOf);
        return typeof(TaskResult).GetMethod(method, BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(result).CreateDelegate<Func<object, Task<object?>>>();
    }

    private static async Task<object?> OfTask(object task)
    {
        await ((Task)task).ConfigureAwait(false);
        return null;
    }

    private static async Task<object?> OfValueTask(object task)
    {
        await ((ValueTask)task).ConfigureAwait(false);
        return null;
    }

    private static async Task<object?> OfTaskOf<T>(object task) => await ((Task<T>)task).ConfigureAwait(false);

    private static async Task<object?> OfValueTaskOf<T>(object task) => await ((ValueTask<T>)task).ConfigureAwait(false);
}
