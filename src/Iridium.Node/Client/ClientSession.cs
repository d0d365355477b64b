using System.CommandLine;
using System.Security.Authentication;
using System.Text.Json;
using Iridium.Actors;
using Iridium.AspNetCore.Http;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Client;

/// <summary>Ends a command that has failed, and has already said why.</summary>
internal sealed class CommandFailedException : Exception;

/// <summary>
/// One run of a client command: the server, and where the results go. What the server sends is untrusted text.
/// </summary>
/// <param name="Json">Whether to print the API's JSON, one value per line, instead of text for people.</param>
internal sealed record ClientSession(ParseResult Words, ApiClient Api, bool Json, TextWriter Output, TextWriter Errors)
    : CommandContext(Words, Output, Errors)
{
    /// <summary>A command that follows something waits this many seconds for a node that restarts.</summary>
    private const int MaxReconnects = 30;

    /// <summary>Whether the console is the command's. In a node's shell it is not.</summary>
    public bool OwnsConsole { get; init; } = true;

    /// <summary>The size of a source file that the command may read.</summary>
    public int MaxSourceBytes { get; init; } = SourceFiles.MaxProgramBytes;

    /// <summary>How the user of this command gives another address.</summary>
    public string HowToAddress { get; init; } = "with --server or IRIDIUM_SERVER";

    /// <summary>Records what the command does without the API, given the store, the tenant and the action.</summary>
    public required Action<string, string, string> Audit { get; init; }

    /// <summary>The tenant that was asked for, if any.</summary>
    public string? Tenant => Api.Tenant;

    /// <summary>The command's tenant, as part of a sentence. Only the node knows to which a token is bound.</summary>
    public string TenantText =>
        Tenant is null && !string.IsNullOrEmpty(Api.Token)
            ? "your token's default tenant"
            : $"the tenant {Tenant ?? ProgramId.DefaultTenant}";

    public CancellationToken Interrupted => Api.Cancellation;

    public bool CanAsk => OwnsConsole && !Console.IsInputRedirected;

    /// <summary>Returns a value as tables and lists of facts show it.</summary>
    public static string Format(object? value) =>
        value switch
        {
            null => "-",
            DateTimeOffset time => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'"),
            Enum name => name.ToName(),
            _ => $"{value}",
        };

    /// <summary>Returns a line for each fact that has a value.</summary>
    public static string Facts(params (string Label, object? Value)[] facts) =>
        string.Join(
            '\n',
            facts.Where(fact => fact.Value is not null).Select(fact => $"{fact.Label + ": ", -12}{Format(fact.Value)}")
        );

    /// <summary>Returns a number with a noun whose plural ends in "s", such as "1 program" or "2 programs".</summary>
    public static string Count(long count, string noun) => $"{count:N0} {noun}{(count == 1 ? "" : "s")}";

    public static string Sanitize(string text) => string.Join('\n', text.Split('\n').Select(TextSanitizer.Of));

    /// <summary>Whether no API has replied, or its response broke off.</summary>
    public static bool IsUnreachable(Exception failure) =>
        failure
            is HttpRequestException
                or (IOException and not OutputLostException)
                or OperationCanceledException { InnerException: TimeoutException };

    /// <summary>Whether the same request may succeed later.</summary>
    public static bool IsOutage(Exception failure) =>
        failure is ApiException { Status: 429 or 503 or 504 } || IsUnreachable(failure);

    /// <summary>Runs a command, and turns the API's errors into messages and an exit code.</summary>
    /// <exception cref="UserErrorException">The command line is wrong, or no API replies.</exception>
    public async Task<ExitCode> RunAsync(Func<Task> command)
    {
        try
        {
            await command();
            return ExitCode.Ok;
        }
        catch (ApiException rejected)
        {
            Errors.Write(Json ? $"{TextSanitizer.Of(rejected.Json.GetRawText())}\n" : Describe(rejected));
            return ExitCode.Stopped;
        }
        catch (CommandFailedException)
        {
            return ExitCode.Stopped;
        }
        catch (Exception failure) when (IsUnreachable(failure))
        {
            Interrupted.ThrowIfCancellationRequested();
            (string what, string next) = DescribeUnreachable(failure);
            throw new UserErrorException(what, Api.Address, next, ExitCode.NotReached);
        }
    }

    /// <summary>Reads a list page by page.</summary>
    public async IAsyncEnumerable<Received<T>> ListAsync<T>(string path, string? after = null)
    {
        do
        {
            Received<Page<T>> page = await Api.GetAsync<Page<T>>(
                ApiPath.WithQuery(path, ("limit", 1000), ("after", after))
            );
            foreach (Received<T> item in page.Items<T>(nameof(Page<>.Items)))
                yield return item;
            after = page.Part<string?>(nameof(Page<>.Next)).Value;
        } while (after is not null);
    }

    /// <summary>Waits before another attempt during an outage.</summary>
    /// <returns>False if there have been too many.</returns>
    public async Task<bool> WaitToReconnectAsync(int failures)
    {
        if (failures >= MaxReconnects)
            return false;
        await Task.Delay(TimeSpan.FromSeconds(1), Interrupted);
        return true;
    }

    /// <summary>Returns an error for an operation that the server has not completed.</summary>
    public UserErrorException Stopped(string what, string next) => new(what, Api.Address, next, ExitCode.Stopped);

    /// <summary>
    /// Prints JSON that is safe for a terminal, and has the same value. The API's JSON has no white space outside its
    /// strings, and within them the sanitizer's escapes are those of JSON.
    /// </summary>
    public void PrintJson(JsonElement value) => Output.WriteLine(TextSanitizer.Of(value.GetRawText()));

    public void Print<T>(Received<T> response, Func<T, string> describe)
    {
        if (Json)
            PrintJson(response.Json);
        else
            Report(describe(response.Value));
        // A plan must be seen before the error, the question or the wait that follows it.
        Output.Flush();
    }

    /// <summary>Prints a result that the command has put together, so that no response has it.</summary>
    public void Print(object result, string text) =>
        Print(new Received<JsonElement>(JsonSerializer.SerializeToElement(result, ClientJson.Options)), _ => text);

    /// <summary>Prints text for people, such as a change that has no response. JSON output stays empty.</summary>
    public void Report(string text)
    {
        if (!Json)
            Output.WriteLine(Sanitize(text));
    }

    public void Warn(string text) => Errors.WriteLine(Sanitize(text));

    /// <summary>Shows progress on standard error until the result is disposed. JSON output shows none.</summary>
    public ProgressBar ShowProgress(string label, string unit) =>
        new(
            Json ? TextWriter.Null : Errors,
            OwnsConsole ? ProgressBar.ErrorColumns : null,
            TimeProvider.System,
            Sanitize(label),
            unit
        );

    /// <summary>Asks before a command acts on many programs, and returns only if the user agrees.</summary>
    /// <param name="action">An imperative without punctuation, such as "Delete 3 programs".</param>
    public async Task ConfirmAsync(string action)
    {
        string obstacle = OwnsConsole ? "standard input is not a terminal" : "the shell cannot ask";
        if (!CanAsk)
            throw new UserErrorException(
                $"this needs a confirmation, and {obstacle}; nothing was changed",
                "command line",
                $"add --yes to {char.ToLowerInvariant(action[0])}{action[1..]}"
            );
        if (await AskAsync($"{action}?"))
            return;
        Errors.WriteLine("Nothing was changed.");
        throw new CommandFailedException();
    }

    public async Task<bool> AskAsync(string question)
    {
        Errors.Write(Sanitize($"{question} [y/N] "));
        // Console.In blocks even in its asynchronous methods.
        string? reply = await Task.Run(Console.In.ReadLine, CancellationToken.None).WaitAsync(Interrupted);
        return reply?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    /// <param name="empty">What to say instead of a table without rows.</param>
    public Task PrintTableAsync<T>(
        IEnumerable<Received<T>> rows,
        string empty,
        params (string Heading, Func<T, object?> Cell)[] columns
    ) => PrintTableAsync(rows.ToAsyncEnumerable(), empty, columns);

    /// <param name="empty">What to say instead of a table without rows.</param>
    public async Task PrintTableAsync<T>(
        IAsyncEnumerable<Received<T>> rows,
        string empty,
        params (string Heading, Func<T, object?> Cell)[] columns
    )
    {
        // A table needs all its rows to align its columns, so a long list is split to bound memory.
        const int RowsPerTable = 10_000;
        if (Json)
        {
            await foreach (Received<T> row in rows)
                PrintJson(row.Json);
            return;
        }

        bool isEmpty = true;
        await foreach (Received<T>[] chunk in rows.Chunk(RowsPerTable))
        {
            isEmpty = false;
            var table = new TextTable([.. columns.Select(column => column.Heading)]);
            foreach (Received<T> row in chunk)
                table.Add([.. columns.Select(column => new TextSpan(default, Format(column.Cell(row.Value))))]);
            foreach (ScreenLine line in table.ToLines())
                Output.WriteLine(line.Text.TrimEnd());
        }
        if (isEmpty)
            Errors.WriteLine(empty);
    }

    private (string What, string Next) DescribeUnreachable(Exception failure) =>
        failure switch
        {
            HttpRequestException { StatusCode: { } status } => (
                $"the response (status {(int)status}) is not from Iridium's API",
                "give the URL under which the application calls MapIridiumApi(), including its path"
            ),
            { InnerException: AuthenticationException tls } => (
                $"the TLS handshake failed: {tls.Message}",
                "check that the server uses HTTPS, and that its certificate is for this name; "
                    + "SSL_CERT_FILE names a private CA"
            ),
            OperationCanceledException => ("no node replied: the connection timed out", SuggestAnotherNode()),
            _ => ($"no node replied: {failure.GetBaseException().Message}", SuggestAnotherNode()),
        };

    /// <remarks>
    /// The client does not try another node by itself, because that may belong to another cluster, and must not get
    /// this one's token or changes.
    /// </remarks>
    private string SuggestAnotherNode()
    {
        var url = new Uri(Api.Address);
        string[] others = url.IsLoopback
            ? [.. RunningNodes.List().Where(node => !node.EndsWith($":{url.Port}", StringComparison.Ordinal))]
            : [];
        return others.Length == 0
            ? $"is the node running? It prints its HTTP address when it starts; give that {HowToAddress}"
            : $"give the address of a node that is running on this machine, {HowToAddress}:\n"
                + string.Join('\n', others);
    }

    private string Describe(ApiException rejected)
    {
        Problem problem = rejected.Problem;
        if (problem.Exception is var (type, message, traceback))
        {
            string summary = message.StartsWith(type, StringComparison.Ordinal) ? message : $"{type}: {message}";
            return $"{Sanitize(traceback is { Length: > 0 } ? traceback.TrimEnd() : summary)}\n";
        }
        return string.Concat(problem.Errors?.Select(error => $"{Sanitize(error.Text)}\n") ?? [])
            + new UserError(problem.Detail, Api.Address, rejected.Advice ?? AdviceFor(problem)).ToText();
    }

    private static string AdviceFor(Problem problem) =>
        problem switch
        {
            { Status: 400 or 413 } => "correct this and run the command again",
            { Status: 401 } => $"set {ServerOptions.TokenVariable} to a valid token",
            { Status: 403 } => $"check --tenant, and the roles of the token in {ServerOptions.TokenVariable}",
            { Type: $"{Problem.TypePrefix}function-not-found" } =>
                "`iridium deployments show NAME` lists a deployment's functions",
            { Type: $"{Problem.TypePrefix}file-not-found" } => "`iridium files list PROGRAM` lists a program's files",
            { Type: $"{Problem.TypePrefix}pending-call-not-found" or $"{Problem.TypePrefix}pending-call-closed" } =>
                "`iridium pending` lists the calls that can be decided",
            { Status: 404 } when problem.Detail.Contains("no group of failures '") =>
                "check the id and --tenant; `iridium failures` lists the groups",
            { Status: 404 } when problem.Detail.Contains("no rate limit '") => "`iridium rate-limits` lists the limits",
            { Status: 404 } when problem.Detail.Contains("no job '") =>
                "check the id and --tenant; `iridium jobs` lists the jobs",
            { Status: 404 } => "check the name and --tenant; `iridium deployments` and `iridium ps` list what exists",
            { Reason: { } reason } => RetryCommand.AdviceFor(reason),
            { Type: $"{Problem.TypePrefix}quota-exceeded" } => "try again later, or see `iridium tenants limits`",
            { Status: 429 or 503 } => "try again later",
            { CallId: { } id } => $"`iridium result {id}` waits for the result",
            { Status: >= 500 } => "see the node's log",
            _ => "correct the cause and run the command again",
        };
}
