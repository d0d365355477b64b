using System.Net;
using System.Text;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Runtime.Execution;

namespace Iridium.AspNetCore.Routes;

/// <summary>What a person sees of a link: its button, and what has become of a click.</summary>
internal static class LinkPage
{
    public static bool IsWantedBy(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    public static Task WriteQuestionAsync(HttpResponse response, LinkContent link)
    {
        Words.Use(response.HttpContext);
        string text = link.Text is "" ? Words.T("Press the button to confirm.") : link.Text;
        return WriteAsync(response, TitleOf(link), text, LabelOf(link));
    }

    /// <summary>The call is committed but may not have run, so the page claims only that it has arrived.</summary>
    public static Task WriteReceiptAsync(HttpResponse response, LinkContent link)
    {
        Words.Use(response.HttpContext);
        string text = Words.T($"Thank you. Your choice “{LabelOf(link)}” has been received. You can close this page.");
        return WriteAsync(response, TitleOf(link), text);
    }

    public static Task WriteProblemAsync(HttpResponse response, ApiProblem problem)
    {
        Words.Use(response.HttpContext);
        string text = problem.Status switch
        {
            404 => Words.T("There is no such link. Check that all of it was copied, or ask for a new one."),
            409 => Words.T("This link has already been used."),
            410 => Words.T("This link is no longer valid. Ask for a new one."),
            429 or 503 => Words.T("This link cannot be used at the moment. Try again later."),
            _ => problem.Message,
        };
        return WriteAsync(response, Words.T("That did not work"), text);
    }

    /// <summary>Writes a page. A script can have chosen each of its texts, so none is markup.</summary>
    /// <param name="label">That of a button that posts to the page's own URL; null for none.</param>
    private static async Task WriteAsync(HttpResponse response, string title, string text, string? label = null)
    {
        title = WebUtility.HtmlEncode(title);
        string button = label is null
            ? ""
            : $"""<form method="post"><button>{WebUtility.HtmlEncode(label)}</button></form>""";
        byte[] page = Encoding.UTF8.GetBytes(
            $$"""
            <!doctype html>
            <html lang="{{Words.Language}}"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>{{title}}</title>
            <style>
            html { color-scheme: light dark; font: 1.1rem/1.5 system-ui; max-width: 30rem; margin: 15vh auto }
            body { margin: 1rem; overflow-wrap: anywhere } p { white-space: pre-line }
            button { font: inherit; padding: 0.5rem 1.5rem }
            </style>
            <h1 dir="auto">{{title}}</h1><p dir="auto">{{WebUtility.HtmlEncode(text)}}</p>{{button}}
            """
        );
        response.Headers.ContentSecurityPolicy =
            "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";
        response.ContentType = "text/html; charset=utf-8";
        response.ContentLength = page.Length;
        await response.Body.WriteAsync(page);
    }

    private static string TitleOf(LinkContent link) => link.Title is "" ? LabelOf(link) : link.Title;

    private static string LabelOf(LinkContent link) =>
        link.Button is ""
            ? char.ToUpperInvariant(link.Function[0]) + link.Function[1..].Replace('_', ' ')
            : link.Button;
}
