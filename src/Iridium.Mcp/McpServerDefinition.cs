namespace Iridium.Mcp;

/// <summary>
/// Another MCP server, whose tools become the functions of notebooks. It has either a <see cref="Command"/> or a
/// <see cref="Url"/>, as an entry of the usual <c>mcpServers</c> has.
/// </summary>
public sealed record McpServerDefinition
{
    /// <summary>Creates the definition of a server, which still needs a command or a URL.</summary>
    public McpServerDefinition(string name) => Name = name;

    /// <summary>The server's name. If there are several servers, it starts the names of the tools.</summary>
    public string Name { get; init; }

    /// <summary>The program that serves MCP on its standard streams. It runs unconfined, as the node's user.</summary>
    public string? Command { get; init; }

    /// <summary>The program's arguments.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>
    /// The program's environment variables. Of the node's own, it gets only a few such as <c>PATH</c> and <c>HOME</c>.
    /// </summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The program's working directory; <see langword="null"/> for the node's.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>The HTTP endpoint of a server that is already running.</summary>
    public Uri? Url { get; init; }

    /// <summary>The headers of each request to <see cref="Url"/>, such as <c>Authorization</c>.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The tools whose calls wait for an approval, by their names in the server or in cells. A name that ends with
    /// <c>*</c> stands for all that start with the rest of it. By default there are none.
    /// </summary>
    public IReadOnlyList<string> RequireApproval { get; init; } = [];

    /// <summary>
    /// The tenants whose notebooks get the tools, with <c>*</c> as above. They all share one connection and its
    /// credentials, so the default is only <see cref="ProgramId.DefaultTenant"/>.
    /// </summary>
    public IReadOnlyList<string> Tenants { get; init; } = [ProgramId.DefaultTenant];

    /// <summary>The only tools that notebooks get, named as in <see cref="RequireApproval"/>; null for all.</summary>
    internal IReadOnlyList<string>? IncludedTools { get; init; }

    /// <summary>The tools that they do not get.</summary>
    internal IReadOnlyList<string> ExcludedTools { get; init; } = [];
}
