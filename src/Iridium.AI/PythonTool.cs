using System.Text;
using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>
/// A tool that runs a model's Python script in a sandbox and returns what the script prints. The script can call the
/// tools that you provide, and nothing else. It is checked before any tool is called, and errors include a suggested
/// fix.
/// <code>
/// var options = new ChatOptions { Tools = [new PythonTool([search, book])] };
/// </code>
/// </summary>
public sealed class PythonTool : AIFunction
{
    /// <summary>The most output, in characters, returned to the model. Longer output loses its middle.</summary>
    private const int MaxOutputLength = 20_000;

    private static readonly JsonElement Schema = JsonDocument
        .Parse(
            """
            {
              "type": "object",
              "properties": { "script": { "type": "string", "description": "Python 3.13. What it prints is the result." } },
              "required": ["script"]
            }
            """
        )
        .RootElement;

    private readonly HostFunctions _functions = new();
    private readonly ProgramShape _shape;
    private readonly Limits _limits;

    /// <summary>Creates the tool.</summary>
    /// <param name="functions">The tools that scripts can call.</param>
    /// <param name="limits">
    /// The limits per script. The default is 1,000,000,000 fuel, 64 MiB of memory and 1 MiB of output.
    /// </param>
    /// <exception cref="ArgumentException">
    /// Two functions have the same name, or one requires approval: it is, or delegates to, an
    /// <see cref="ApprovalRequiredAIFunction"/>.
    /// </exception>
    public PythonTool(IEnumerable<AIFunction> functions, Limits? limits = null)
    {
        _limits = limits ?? new Limits { Fuel = 1_000_000_000, Output = 1 << 20 };
        string[] names =
        [
            .. functions.Select(function =>
            {
                _functions.Add(function);
                return AIFunctions.NameOf(function);
            }),
        ];
        _shape = new ProgramShape
        {
            Prelude =
                $"{(names.Length > 0 ? $"from host import {string.Join(", ", names)}\n" : "")}from iridium "
                + $"import HostError",
        };
        Description = $"""
            Runs a Python script and returns what it prints. Variables and files do not persist between scripts. The network and third-party
            packages are not available; standard modules such as json, re, datetime and math are. The following functions need no import.
            Inside `async def`, await them; under asyncio.gather they run concurrently. Elsewhere, call them directly.
            A failed call raises HostError:

            {string.Join(
                '\n',
                _functions.Describe("host").Replace(HostModule.MaybeAwaitable, "Any").Split('\n').SkipWhile(line =>
                    !line.StartsWith("def ")
                )
            )}
            """;
    }

    /// <inheritdoc/>
    public override string Name => "python";

    /// <inheritdoc/>
    public override string Description { get; }

    /// <inheritdoc/>
    public override JsonElement JsonSchema => Schema;

    /// <summary>Compiles a model's script without running it.</summary>
    /// <remarks>
    /// You can run the resulting image as a durable program on nodes that have the same host functions.
    /// </remarks>
    public PythonScript Compile(string script) =>
        PythonScript.Compile(script, "script.py", host: _functions, shape: _shape);

    /// <summary>Compiles and runs the script in the <c>script</c> argument.</summary>
    /// <returns>The script's output, followed by any error in a form that the model can act on.</returns>
    protected override async ValueTask<object?> InvokeCoreAsync(
        AIFunctionArguments arguments,
        CancellationToken cancellationToken
    )
    {
        string text = arguments.TryGetValue("script", out object? given) ? given?.ToString() ?? "" : "";
        PythonScript script = Compile(text);
        if (!script.Errors.IsEmpty)
            return $"The script was not run because it has errors:\n{Describe(script.Errors)}";
        var output = new StringBuilder();
        try
        {
            // Top-level code can wait for host functions, so start it asynchronously.
            await script
                .StartAsync(_limits, new PythonHost { Output = part => output.Append(part) }, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (UncaughtException failed)
        {
            output.Append(failed.Traceback);
        }
        catch (LimitException exceeded)
        {
            output.Append(
                System.Globalization.CultureInfo.InvariantCulture,
                $"The script was aborted because it exceeded the {exceeded.Limit} limit. Do less in one script."
            );
        }
        if (output.Length == 0)
            return "The script completed without output. Print what you want to know.";
        return output.Length <= MaxOutputLength
            ? output.ToString()
            : $"{output.ToString(0, MaxOutputLength / 2)}\n"
                + $"[… {output.Length - MaxOutputLength} characters left out …]\n"
                + $"{output.ToString(output.Length - MaxOutputLength / 2, MaxOutputLength / 2)}";
    }

    private static string Describe(IEnumerable<SourceError> errors) =>
        string.Join('\n', errors.Select(error => error.ToText()));
}
