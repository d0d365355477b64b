using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Routes;

/// <summary>The query parameters that select programs.</summary>
internal static class ProgramFilters
{
    private static readonly ApiParameter Deployment = new("deployment", "string", "Only programs of this deployment.");
    private static readonly ApiParameter Version = new(
        "version",
        "integer",
        "Only programs on this version of that deployment."
    );
    private static readonly ApiParameter Prefix = new(
        "prefix",
        "string",
        "Only programs whose names start with this string."
    );
    public static readonly ApiParameter Status = new("status", "string", "Only programs in this status.");
    public static readonly ApiParameter HasFailure = new(
        "hasFailure",
        "boolean",
        "Only programs that have a last failure."
    );
    private static readonly ApiParameter HasRejected = new(
        "hasRejectedUpgrade",
        "boolean",
        "Only programs of that deployment that rejected a version."
    );
    public static readonly ApiParameter WaitingAt = new(
        "waitingAt",
        "string",
        "Only programs that wait at this line, such as order.py:12."
    );
    public static readonly ApiParameter Label = new(
        "label",
        "string",
        "Only programs that have this label, such as customer=ada. It can be repeated."
    );
    public static readonly ApiParameter Failure = new(
        "failure",
        "string",
        "Only programs that have failed in the group with this id."
    );
    public static readonly ApiParameter Parent = new(
        "parent",
        "string",
        "Only programs that a program of this name has started, even if it has been deleted since."
    );
    public static readonly ApiParameter CreatedSince = new(
        "createdSince",
        "string",
        "Only programs that were created since this ISO 8601 time (UTC), or within this duration, such as 2h."
    );
    public static readonly ApiParameter CreatedBefore = new(
        "createdBefore",
        "string",
        "Only programs that were created before this ISO 8601 time (UTC), or longer ago than this duration."
    );
    private static readonly ApiParameter Order = new(
        "order",
        "string",
        "The order: name, which is the default, or newest or oldest by the time of creation."
    );

    public static ApiParameter[] All =>
        [
            Deployment,
            Version,
            Prefix,
            Status,
            WaitingAt,
            Label,
            Failure,
            Parent,
            CreatedSince,
            CreatedBefore,
            HasFailure,
            HasRejected,
            Order,
            Page.After,
        ];

    public static ProgramQuery Read(ApiRequest request) =>
        new()
        {
            Deployment = request.Text(Deployment),
            Version = (int?)request.Number(Version, 1, int.MaxValue),
            NamePrefix = request.Text(Prefix),
            Status = request.Text(Status) is { } status ? ParseStatus(status) : null,
            WaitingAt = request.Text(WaitingAt) is { } place ? ParseLocation(place) : null,
            Labels = ReadLabels(request),
            FailureGroup = request.Text(Failure),
            Parent = request.Text(Parent),
            CreatedSince = request.PastTime(CreatedSince),
            CreatedBefore = request.PastTime(CreatedBefore),
            HasFailure = request.Flag(HasFailure),
            HasRejectedUpgrade = request.Flag(HasRejected),
            Order = ApiRequest.Choose(request.Text(Order) ?? "name", Order.Name, Enum.GetValues<ProgramOrder>()),
            After = request.Text(Page.After),
        };

    public static ProgramQuery Read(ApiRequest request, BatchBody body) =>
        new()
        {
            Deployment = body.Deployment,
            Version = body.Version,
            NamePrefix = body.Prefix,
            Status = body.Status is { } status ? ParseStatus(status) : null,
            WaitingAt = body.WaitingAt is { } place ? ParseLocation(place) : null,
            Labels = body.Labels,
            FailureGroup = body.Failure,
            Parent = body.Parent,
            CreatedSince = request.PastTime(CreatedSince, body.CreatedSince),
            CreatedBefore = request.PastTime(CreatedBefore, body.CreatedBefore),
            HasFailure = body.HasFailure,
            HasRejectedUpgrade = body.HasRejectedUpgrade,
        };

    private static Dictionary<string, string> ReadLabels(ApiRequest request)
    {
        Dictionary<string, string> labels = [];
        foreach (string? text in request.Context.Request.Query[Label.Name])
        {
            if (text?.Split('=', 2) is not [var key, var value])
                throw ApiProblem.BadRequest(
                    $"'label' must be a name and a value, such as customer=ada, not '{ApiRequest.Shorten(text ?? "")}'."
                );
            if (!labels.TryAdd(key, value))
                throw ApiProblem.BadRequest(
                    $"The label '{ApiRequest.Shorten(key)}' is given twice, and has only one value."
                );
        }
        return labels;
    }

    private static SourceLocation ParseLocation(string text) =>
        SourceLocation.TryParse(text, out SourceLocation? place) && place.Line > 0
            ? place
            : throw ApiProblem.BadRequest(
                $"'waitingAt' must be a file and a line, such as order.py:12, not '{ApiRequest.Shorten(text)}'."
            );

    private static ProgramStatus ParseStatus(string text) =>
        ApiRequest.Choose(text, Status.Name, Enum.GetValues<ProgramStatus>());
}
