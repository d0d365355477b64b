using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore.Responses;
using Iridium.Palladium.Errors;
using Microsoft.Extensions.Logging;

namespace Iridium.AspNetCore.Access;

/// <summary>
/// What the audit log says about one request. The operations that it causes record their changes under its
/// <see cref="Scope"/>. If they record none, the request has an entry of its own.
/// </summary>
/// <param name="caller">Null if the sender has no identity.</param>
internal sealed class RequestAudit(AuditLog log, HttpContext context, IridiumCaller? caller)
{
    /// <summary>Whether the request's own entry is needed. Otherwise it is written at the debug level.</summary>
    public bool IsNotable { get; set; }

    /// <summary>What the request is about, if its path does not say.</summary>
    public string? Detail { get; set; }

    /// <inheritdoc cref="AuditScope.Source"/>
    public string? Source { get; init; }

    public AuditScope Scope =>
        field ??= new AuditScope(caller?.Name ?? "unknown")
        {
            Source = Source ?? caller?.Name ?? "unknown",
            Address = context.Connection.RemoteIpAddress?.ToString() ?? "-",
            Request = $"{context.Request.Method} {PathOf(context.Request)}",
        };

    /// <summary>Writes the request's own entry, once. It must precede the first byte of the response.</summary>
    public void Complete()
    {
        if (!(IsNotable || log.IsEnabled(LogLevel.Debug)) || Scope.IsRecorded)
            return;
        string outcome = $"{context.Response.StatusCode} {Detail}".TrimEnd();
        if (IsNotable)
            log.Summarize(Scope, caller?.Tenant, outcome);
        else
            log.Record(Scope, caller?.Tenant, outcome, LogLevel.Debug);
    }

    public void Reject(ApiProblem problem) =>
        log.Summarize(Scope, caller?.Tenant, $"{problem.Status} {problem.Message} {Detail}".TrimEnd(), isRefusal: true);

    /// <remarks>Whoever holds a link must not fill its tenant's share of the log with different queries.</remarks>
    private string PathOf(HttpRequest request)
    {
        string? query = caller is { Roles: not IridiumRoles.None } ? request.QueryString.Value : null;
        return Excerpt.Of(UrlSecret.Redact($"{request.PathBase}{request.Path}{query}"), 600, "...");
    }
}
