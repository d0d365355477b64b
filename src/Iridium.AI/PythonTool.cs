using System.Text;
using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>
/// One tool in place of many: the model writes a script that calls the others, in loops and with conditions, and gets what the script
/// prints. The script is checked before any of them is called, reaches nothing else, and its errors say what to write instead.
/// <code>
/// var options = new ChatOptions { Tools = [new PythonTool([search, book])] };
/// </code>
/// </summary>
public sealed class PythonTool : AIFunction
{
    /// <summary>Characters of output that a model gets to read; of more it gets both ends.</summary>
    private const int MaxOutputLength = 20_000;

    private static readonly JsonElement Schema = JsonDocument.Parse("""
        {
          "type": "object",
          "properties": { "script": { "type": "string", "description": "Python 3.13. What it prints is the result." } },
          "required": ["script"]
        }
        """).RootElement;

    private readonly HostFunctions _functions = new();
    private readonly ProgramShape _shape;
    private readonly Limits _limits;

    /// <param name="functions">What scripts can call.</param>
    /// <param name="limits">What one script may take; ten seconds of work, 64 MiB and 1 MiB of output if nothing is said.</param>
    public PythonTool(IEnumerable<AIFunction> functions, Limits? limits = null)
    {
        _limits = limits ?? new Limits { Fuel = 1_000_000_000, Output = 1 << 20 };
        string[] names = [.. functions.Select(function => { _functions.Add(function); return AIFunctions.NameOf(function); })];
        _shape = new ProgramShape { Prelude = $"{(names.Length > 0 ? $"from host import {string.Join(", ", names)}\n" : "")}from iridium import HostError" };
        Description = $"""
            Runs a Python script and returns what it prints. Variables do not live on from one script to the next. There are no files, no network
            and no packages, but Python's own modules such as json, re, datetime and math. These functions are there without an import; a call
            that fails raises HostError:

            {string.Join('\n', _functions.Describe("host").Split('\n').SkipWhile(line => !line.StartsWith("def ")))}
            """;
    }

    public override string Name => "python";

    public override string Description { get; }

    public override JsonElement JsonSchema => Schema;

    /// <summary>Checks a model's script without running it. Spawned as a durable program, at nodes that have the same
    /// functions, it outlives its node while it waits for one of them.</summary>
    public PythonScript Compile(string script) => PythonScript.Compile(script, "script.py", host: _functions, shape: _shape);

    /// <returns>What the script printed, and what went wrong, in words that a model can act on.</returns>
    protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken)
    {
        string text = arguments.TryGetValue("script", out object? given) ? given?.ToString() ?? "" : "";
        PythonScript script = Compile(text);
        if (!script.Errors.IsEmpty) return $"Nothing was run, since the script has errors:\n{Describe(script.Errors)}";
        var output = new StringBuilder();
        try
        {
            // Its statements may wait for functions, so they are called and not just run.
            await script.StartAsync(_limits, new PythonHost { Output = part => output.Append(part) }, cancellationToken).ConfigureAwait(false);
        }
        catch (UncaughtException failed)
        {
            output.Append(failed.Traceback);
        }
        catch (LimitException cut)
        {
            output.Append(System.Globalization.CultureInfo.InvariantCulture, $"The script was ended: it wants too much ({cut.Limit}). Do less at a time.");
        }
        if (output.Length == 0) return "The script has ended and printed nothing. Print what you want to know.";
        return output.Length <= MaxOutputLength ? output.ToString()
            : $"{output.ToString(0, MaxOutputLength / 2)}\n[… {output.Length - MaxOutputLength} characters left out …]\n{output.ToString(output.Length - MaxOutputLength / 2, MaxOutputLength / 2)}";
    }

    private static string Describe(IEnumerable<SourceError> errors) => string.Join('\n', errors.Select(error => error.ToText()));
}
