namespace Iridium.Tests;

/// <summary>A test that needs something that <c>scripts/postgres</c> provides in an environment variable.</summary>
internal sealed class PostgreSqlFactAttribute : FactAttribute
{
    public PostgreSqlFactAttribute(string variable = "IRIDIUM_POSTGRES") =>
        Skip = Environment.GetEnvironmentVariable(variable) is null
            ? $"It needs {variable}: run it under scripts/postgres."
            : null;
}
