using System.Text.RegularExpressions;
using Iridium.Vm.Assembly;
using Npgsql;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// A parsed <see cref="StoreOptions.Location"/>. Its string form and its errors never contain credentials.
/// </summary>
internal sealed partial class StoreLocation(SqlDialect dialect, string target, string description)
{
    private const string Memory = ":memory:";

    // The parameters of a libpq URL whose names Npgsql does not know.
    private static readonly Dictionary<string, string> UrlParameters = new()
    {
        ["user"] = "Username",
        ["dbname"] = "Database",
        ["connect_timeout"] = "Timeout",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["gssencmode"] = "GSS Encryption Mode",
        ["target_session_attrs"] = "Target Session Attributes",
    };

    private static readonly string[] CommonKeywords = ["Host", "Port", "Database", "Username", "Password", "SslMode"];

    public SqlDialect Dialect => dialect;

    /// <summary>The full path, or the connection string with its password.</summary>
    public string Target => target;

    public bool IsInMemory => Target == Memory;

    /// <summary>Returns whether a location has the form of a URL or a connection string. It can be invalid.</summary>
    public static bool NamesServer(string location) => location.Contains("://") || IsConnectionString(location);

    /// <exception cref="StoreUnavailableException">The location is invalid.</exception>
    public static StoreLocation Parse(string location)
    {
        location = location.Trim();
        if (location.Length == 0)
            throw Invalid("it is empty");
        if (location == Memory)
            return new StoreLocation(SqlDialect.Sqlite, Memory, Memory);
        // Kubernetes leaves $(DATABASE_URL) as it is if there is no such variable. As a path, that would give each
        // replica a store of its own, which is lost with it.
        if (location.StartsWith('$'))
            throw Invalid("it begins with a variable that has not been expanded");
        try
        {
            if (location.Split("://", 2) is [var scheme, var rest] && !scheme.Contains('='))
            {
                return scheme.ToLowerInvariant() is "postgres" or "postgresql"
                    ? ForPostgreSql(ParseUrl(rest))
                    : throw Invalid("its URL scheme is unknown");
            }
            if (location.StartsWith("postgres:") || location.StartsWith("postgresql:"))
                throw Invalid("its URL scheme must be followed by '://'");
            if (IsConnectionString(location))
                return ForPostgreSql(ParseSettings(location));
            // As a file, "db:5432" would be an empty store, and "app:password@db" would put a password in its name.
            if (Regex.IsMatch(location, @"(?i)^([^/\\]+(?<!\.(db|sqlite)3?)$|[^/\\]{2,}[:@])"))
                throw Invalid("it looks like a host name (to name such a file, begin with './')");
            string path = Path.GetFullPath(location);
            return new StoreLocation(SqlDialect.Sqlite, path, path);
        }
        catch (Exception error) when (IsMalformed(error))
        {
            throw Invalid("it is malformed");
        }
    }

    public override string ToString() => description;

    // A path may contain an equals sign, but not before its first separator, and not as part of a list of settings.
    private static bool IsConnectionString(string location) =>
        location.IndexOf('=') is >= 0 and var equals
        && (
            location.AsSpan(0, equals).IndexOfAny('/', '\\') < 0 || location.Contains(';') || MentionsPassword(location)
        );

    private static bool MentionsPassword(string? text) =>
        text?.Replace(" ", "").ToLowerInvariant() is { } plain
        && (plain.Contains("password=") || plain.Contains("pwd=") || plain.Contains("psw="));

    /// <summary>Matches the errors of a parser. Their messages can quote a part of the password.</summary>
    private static bool IsMalformed(Exception error) =>
        error
            is ArgumentException
                or FormatException
                or OverflowException
                or KeyNotFoundException
                or InvalidCastException;

    /// <summary>Tries each setting alone first, because Npgsql does not always say which is wrong.</summary>
    private static NpgsqlConnectionStringBuilder ParseSettings(string text)
    {
        string[] parts = [.. Setting().Matches(text).Select(match => match.Value.Trim()).Where(part => part != "")];
        for (int index = 0; index < parts.Length; index++)
            Apply(parts, index, name => name, () => _ = new NpgsqlConnectionStringBuilder(parts[index]));
        return new NpgsqlConnectionStringBuilder(text);
    }

    /// <summary>Applies one setting. An error has its keyword or its place, and never its value.</summary>
    /// <param name="translate">Returns Npgsql's keyword for a name.</param>
    private static void Apply(string[] parts, int index, Func<string, string> translate, Action apply)
    {
        try
        {
            apply();
        }
        catch (Exception error) when (IsMalformed(error))
        {
            string name = parts[index].Split('=') is [var before, _, ..] ? before.Trim() : "";
            if (new NpgsqlConnectionStringBuilder().ContainsKey(translate(name)))
                throw Invalid($"the value of '{name}' is malformed");
            // A separator in a password turns the rest of it into a setting.
            bool isHidden = index > 0 && MentionsPassword(parts[index - 1]) || !Keyword().IsMatch(name);
            string reason = isHidden ? $"setting {index + 1} has no known keyword" : $"the keyword '{name}' is unknown";
            throw Invalid(
                Spelling.Nearest(name, CommonKeywords) is { } meant ? $"{reason} (did you mean '{meant}'?)"
                : isHidden ? $"{reason} (a password that contains a separator must be quoted or encoded)"
                : reason
            );
        }
    }

    [GeneratedRegex("""[^;=]*(=\s*('([^']|'')*'|"([^"]|"")*")?[^;]*)?""")]
    private static partial Regex Setting();

    [GeneratedRegex("^[A-Za-z_ -]{1,40}$")]
    private static partial Regex Keyword();

    private static StoreLocation ForPostgreSql(NpgsqlConnectionStringBuilder settings)
    {
        if (string.IsNullOrEmpty(settings.Host))
            throw Invalid("it names no host");
        bool hasMergedSettings =
            settings.Host.AsSpan().ContainsAny('=', '@')
            || MentionsPassword(settings.Database)
            || MentionsPassword(settings.Username);
        if (hasMergedSettings)
            throw Invalid("its settings are not separated by semicolons");
        SetDefault("Maximum Pool Size", Math.Max(16, settings.MinPoolSize));
        SetDefault("Timeout", 4);
        SetDefault("Application Name", "Iridium");
        SetDefault("No Reset On Close", true);
        SetDefault("GSS Encryption Mode", "Disable");
        if (settings.Host.Contains(','))
            SetDefault("Target Session Attributes", "primary");
        settings.Enlist = false;
        string server = settings.Host.Contains(':') ? settings.Host : $"{settings.Host}:{settings.Port}";
        return new StoreLocation(
            SqlDialect.PostgreSql,
            settings.ConnectionString,
            $"postgresql://{server}/{settings.Database ?? settings.Username}"
        );

        void SetDefault(string keyword, object value)
        {
            if (!settings.ShouldSerialize(keyword))
                settings[keyword] = value;
        }
    }

    /// <summary>
    /// Parses <c>user:password@host:port,host:port/database?name=value</c>. <see cref="Uri"/> rejects several hosts, or
    /// none.
    /// </summary>
    private static NpgsqlConnectionStringBuilder ParseUrl(string url)
    {
        var settings = new NpgsqlConnectionStringBuilder();
        int end = url.IndexOfAny(['/', '?']) is >= 0 and var slash ? slash : url.Length;
        int at = url.AsSpan(0, end).LastIndexOf('@');
        string[] pathAndQuery = url[end..].Split('?', 2);

        // An unescaped separator in the password would turn the rest of it into the host or the database, which
        // messages show.
        if (pathAndQuery[0].Contains('@'))
            throw Invalid("its password must be percent-encoded");
        if (at >= 0)
        {
            string[] credentials = url[..at].Split(':', 2);
            settings.Username = Uri.UnescapeDataString(credentials[0]);
            if (credentials.Length == 2)
                settings.Password = Uri.UnescapeDataString(credentials[1]);
        }
        string host = Uri.UnescapeDataString(url[(at + 1)..end]);
        if (!host.Contains(',') && host.LastIndexOf(':') is var colon && colon > host.LastIndexOf(']'))
        {
            settings.Port =
                ushort.TryParse(host[(colon + 1)..], out ushort port) && port > 0
                    ? port
                    : throw Invalid("its port must be a number from 1 to 65535");
            host = host[..colon];
        }
        settings.Host = host.Contains(',') ? host : host.Trim('[', ']');
        if (pathAndQuery[0].Length > 1)
            settings.Database = Uri.UnescapeDataString(pathAndQuery[0][1..]);
        string[] parts = pathAndQuery.ElementAtOrDefault(1)?.Split('&', StringSplitOptions.RemoveEmptyEntries) ?? [];
        foreach ((int index, string part) in parts.Index())
        {
            // Without credentials before the host, this may be the end of a password that has a question mark.
            if (at < 0 && part.Contains('@') && !settings.ContainsKey(KeywordOf(part.Split('=')[0])))
                throw Invalid("its password must be percent-encoded");
            Apply(parts, index, KeywordOf, () =>
            {
                if (part.Split('=', 2) is not [var name, var encoded])
                    throw new FormatException();
                string value = Uri.UnescapeDataString(encoded);
                settings[KeywordOf(name)] = name == "sslmode" ? value.Replace("-", "") : value;
            });
        }
        return settings;

        static string KeywordOf(string name) =>
            UrlParameters.GetValueOrDefault(name) ?? Uri.UnescapeDataString(name).Replace("_", "");
    }

    private static StoreUnavailableException Invalid(string reason) =>
        new(
            $"The store's location is invalid: {reason}. "
                + $"Use the path of a SQLite file, ':memory:', a connection string such as "
                + "'Host=db;Database=iridium;Username=app;Password=...', or a URL such as "
                + "'postgres://app:...@db/iridium'."
        );
}
