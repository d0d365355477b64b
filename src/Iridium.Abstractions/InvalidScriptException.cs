using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium;

/// <summary>
/// The exception thrown when you start a script that has errors. Check <c>PythonScript.Errors</c> first.
/// </summary>
/// <param name="errors">The script's errors.</param>
public sealed class InvalidScriptException(ImmutableArray<SourceError> errors)
    : PythonException(string.Join('\n', errors.Select(error => error.ToText())))
{
    /// <summary>The script's compile errors.</summary>
    public ImmutableArray<SourceError> Errors => errors;
}
