using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>Puts what the user has typed into the path and the headers of a request.</summary>
internal static class ApiPath
{
    /// <summary>Returns <c>deployment</c> or <c>deployment/key</c> as segments of a path.</summary>
    public static string Of(string program) => string.Join('/', program.Split('/', 2).Select(Segment));

    // Such a segment would make the path that of another route, such as the one that deletes a whole deployment.
    public static string Segment(string name) =>
        name is "" or "." or ".."
            ? throw new UserErrorException(
                $"`{name}` is not a name",
                "command line",
                "give a name that is not empty, `.` or `..`"
            )
            : Uri.EscapeDataString(name);

    /// <summary>Returns a path with the query parameters that have values.</summary>
    public static string WithQuery(string path, params (string Name, object? Value)[] parameters) =>
        parameters
            .Where(one => one.Value is not (null or false))
            .Select(one => $"{one.Name}={(one.Value is true ? "true" : Uri.EscapeDataString($"{one.Value}"))}")
            .Aggregate(path, (url, parameter) => $"{url}{(url.Contains('?') ? '&' : '?')}{parameter}");

    public static string? IdempotencyKey(string? key) => Header(key, "option --idempotency-key");

    public static string? Header(string? value, string where) =>
        value is null || value.All(letter => letter is >= ' ' and <= '~')
            ? value
            : throw new UserErrorException(
                "the value cannot be sent in an HTTP header",
                where,
                "use only printable ASCII characters"
            );
}
