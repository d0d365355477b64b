namespace Iridium.Mcp.Tools;

/// <summary>The guide to writing automations, which <c>describe</c> returns and <c>iridium stubs</c> writes.</summary>
internal static class Guide
{
    /// <summary>The name under which coding assistants look for it.</summary>
    public const string FileName = "AGENTS.md";

    public static string Text { get; } =
        new StreamReader(typeof(Guide).Assembly.GetManifestResourceStream("Guide.md")!).ReadToEnd();
}
