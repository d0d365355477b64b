using System.IO.Hashing;
using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Signatures;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Workers;

/// <summary>Converts the JSON arguments of a call by the type hints of the code that will run it.</summary>
/// <remarks>
/// This happens before the call is accepted, so the journal has only the converted arguments. A replay binds nothing,
/// and does not depend on how a release reads hints.
/// </remarks>
internal static class CallBinder
{
    /// <summary>A step of the converter takes about as long as ten instructions.</summary>
    private const int FuelPerStep = 10;

    /// <summary>Deeper than programs exchange data, so that the converter reports the limit.</summary>
    private static readonly JsonDocumentOptions Format = new() { MaxDepth = 128 };

    /// <summary>Identifies a call's function and JSON, whatever the spacing and the order of named arguments.</summary>
    public static uint HashOf(Invoke call)
    {
        var lenient = new JsonReaderOptions
        {
            MaxDepth = int.MaxValue,
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
        };
        var reader = new Utf8JsonReader(call.Arguments, lenient);
        ulong sum = Call.HashOf(call.Function, []);
        ulong argument = 0;
        while (call.Arguments.Length > 0 && reader.Read())
        {
            // A named argument begins a hash of its own, and addition has no order.
            if (reader is { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName } or { CurrentDepth: 0 })
                (sum, argument) = (sum + argument, 0);
            argument = XxHash3.HashToUInt64(reader.ValueSpan, (long)argument + (int)reader.TokenType);
        }
        return (uint)sum;
    }

    /// <summary>A program that was started from a module runs none of the main module's functions.</summary>
    public static ArgumentsBound Bind(ImageCache images, ProgramVersion code, Invoke call, int maxBytes)
    {
        VerifiedImage? image = code.Template.Module.Length == 0 ? code.Image : null;
        return Bind(images, image, call.Function, call.Arguments, maxBytes, call.Link?.Arguments);
    }

    /// <param name="image">Null to pass the values on unchecked.</param>
    /// <param name="json">Empty for no arguments.</param>
    public static ArgumentsBound Bind(
        ImageCache images,
        VerifiedImage? image,
        string function,
        byte[] json,
        int maxBytes,
        LinkArguments? link = null
    )
    {
        if (Failed.RefuseInternal(function) is { } refusal)
            return new ArgumentsBound([], refusal);
        HintConverter? converter = null;
        try
        {
            using JsonDocument? document = json.Length == 0 ? null : JsonDocument.Parse(json, Format);
            JsonElement arguments = document?.RootElement ?? default;
            converter = new HintConverter(arguments);
            PythonInterface code = image is null ? PythonInterface.Empty : images.InterfaceOf(image);
            byte[] bound = code.Bind(function, arguments, converter, link);
            return bound.Length <= maxBytes
                ? new ArgumentsBound(bound, Failure: null) { Fuel = FuelPerStep * converter.Steps }
                : Refuse(
                    FailureKind.TooLarge,
                    $"The arguments are {bound.Length:N0} bytes; the limit is {maxBytes:N0} "
                        + "(iridium.limits.max-payload-bytes)."
                );
        }
        catch (ArgumentException mismatch)
        {
            return Refuse(FailureKind.InvalidArguments, mismatch.Message);
        }
        catch (OutOfMemoryException)
        {
            return Refuse(FailureKind.TooLarge, "The arguments have too many values for the tenant's memory limit.");
        }
        // No program has been touched. If the step failed instead, a caller could have a program quarantined.
        catch (Exception unreadable)
        {
            return Refuse(FailureKind.InvalidArguments, $"The arguments cannot be passed: {unreadable.Message}");
        }

        ArgumentsBound Refuse(FailureKind kind, string message) =>
            new([], new Failed(kind, message)) { Fuel = FuelPerStep * (converter?.Steps ?? 0) };
    }
}
