using System.Reflection;

namespace Iridium.Palladium.Host;

/// <summary>Awaits a function's result, whatever kind of task it returns.</summary>
internal static class TaskResult
{
    /// <param name="result">The result type after awaiting.</param>
    /// <returns>Null if the function is synchronous.</returns>
    public static Func<object, Task<object?>>? For(Type returned, out Type result)
    {
        result = returned;
        if (returned == typeof(Task) || returned == typeof(ValueTask))
        {
            result = typeof(void);
            return returned == typeof(Task) ? OfTask : OfValueTask;
        }
        if (!returned.IsGenericType)
            return null;
        Type kind = returned.GetGenericTypeDefinition();
        if (kind != typeof(Task<>) && kind != typeof(ValueTask<>))
            return null;
        result = returned.GenericTypeArguments[0];
        string method = kind == typeof(Task<>) ? nameof(OfTaskOf) : nameof(OfValueTaskOf);
        return typeof(TaskResult)
            .GetMethod(method, BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(result)
            .CreateDelegate<Func<object, Task<object?>>>();
    }

    private static async Task<object?> OfTask(object task)
    {
        await ((Task)task).ConfigureAwait(false);
        return null;
    }

    private static Task<object?> OfValueTask(object task) => OfTask(((ValueTask)task).AsTask());

    private static async Task<object?> OfTaskOf<T>(object task) => await ((Task<T>)task).ConfigureAwait(false);

    private static async Task<object?> OfValueTaskOf<T>(object task) =>
        await ((ValueTask<T>)task).ConfigureAwait(false);
}
