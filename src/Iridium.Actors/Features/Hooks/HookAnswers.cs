using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Actors.Features.Hooks;

/// <summary>Converts what a hook's function has returned, or finds how it differs from the declared type.</summary>
internal static class HookAnswers
{
    /// <summary>The type of the failure of an answer that does not fit.</summary>
    public const string ErrorType = "TypeError";

    /// <param name="type">That of the ask.</param>
    /// <returns>With neither a value nor a mismatch, the function has no opinion.</returns>
    public static (bool HasValue, T Value, string? Mismatch) Read<T>(HostFunctions host, string type, byte[] answer)
    {
        try
        {
            Value value = DataReader.ToHostValue(answer, isPublic: true);
            if (value.IsNone)
                return default;
            Type declared = host.AnswerTypeOf(type) ?? typeof(T);
            if (declared == typeof(JsonElement))
                return (true, host.Writer.Write<T>(value), null);
            object? copy = host.Writer.Write(value, declared, nullability: null, out Mismatch? mismatch);
            if (mismatch is not null)
                return (false, default!, $"{mismatch.Describe("the answer")} (for no opinion, return None)");
            // JSON then has the defaults and the current names of the declared type.
            if (typeof(T) == typeof(JsonElement))
                copy = JsonSerializer.SerializeToElement(copy, declared, host.Json);
            return (true, copy is T typed ? typed : host.Writer.Write<T>(value), null);
        }
        // The constructor of the application's type can reject a value with any exception.
        catch (Exception unfit) when (unfit is not OutOfMemoryException)
        {
            return (
                false,
                default!,
                unfit is InvalidCastException ? unfit.Message : "the application has rejected the answer"
            );
        }
    }
}
