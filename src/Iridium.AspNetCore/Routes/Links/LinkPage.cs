using System.Net;
using System.Text;

namespace Iridium.AspNetCore.Routes;

/// <summary>What a person sees of a link: its button, and what has become of a click.</summary>
internal static class LinkPage
{
    public static bool IsWantedBy(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    /// <param name="hasButton">Whether the page can post to its own URL. The title is then the button's label.</param>
    public static async Task WriteAsync(HttpResponse response, string title, string text, bool hasButton = false)
    {
        title = WebUtility.HtmlEncode(title);
        string button = hasButton ? $"""<form method="post"><button>{title}</button></form>""" : "";
        byte[] page = Encoding.UTF8.GetBytes(
            $$"""
            <!doctype html>
            <html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>{{title}}</title>
            <style>
            html { color-scheme: light dark; font: 1.1rem/1.5 system-ui; max-width: 30rem; margin: 15vh auto }
            button { font: inherit; padding: 0.5rem 1.5rem }
            </style>
            <h1>{{title}}</h1><p>{{WebUtility.HtmlEncode(text)}}</p>{{button}}
            """
        );
        response.Headers.ContentSecurityPolicy =
            "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";
        response.ContentType = "text/html; charset=utf-8";
        response.ContentLength = page.Length;
        await response.Body.WriteAsync(page);
    }
}
