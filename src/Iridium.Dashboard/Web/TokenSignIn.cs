using Iridium.AspNetCore.Access;
using Microsoft.AspNetCore.Authentication;

namespace Iridium.Dashboard.Web;

/// <summary>Lets a browser present a bearer token, by keeping it in a cookie that scripts cannot read.</summary>
internal static class TokenSignIn
{
    private const string Cookie = "iridium-token";

    /// <summary>Anyone can send this form, and browsers keep no larger cookie.</summary>
    private const int MaxFormBytes = 4096;

    public static bool IsSignedIn(HttpContext context) => context.Request.Cookies.ContainsKey(Cookie);

    /// <summary>Makes the request look as if it had sent the cookie's token in its header.</summary>
    public static Task ApplyAsync(HttpContext context) =>
        context.Request.Headers.Authorization.Count == 0 && context.Request.Cookies[Cookie] is { } token
            ? ApplyAsync(context, token)
            : Task.CompletedTask;

    /// <summary>Makes the request look as if it had sent a token in its header.</summary>
    public static async Task ApplyAsync(HttpContext context, string token)
    {
        context.Request.Headers.Authorization = $"Bearer {token}";
        if (token.StartsWith(IssuedToken.SecretPrefix, StringComparison.Ordinal))
            return;
        // The request's own authentication handlers have already run, and keep their results.
        await using AsyncServiceScope scope = context.RequestServices.CreateAsyncScope();
        if (scope.ServiceProvider.GetService<IAuthenticationSchemeProvider>() is not { } schemes)
            return;
        if (await schemes.GetDefaultAuthenticateSchemeAsync() is not { } scheme)
            return;
        IAuthenticationService authentication = scope.ServiceProvider.GetRequiredService<IAuthenticationService>();
        AuthenticateResult result = await authentication.AuthenticateAsync(context, scheme.Name);
        if (result.Principal is { } user)
            context.User = user;
    }

    /// <summary>Sets the cookie, or removes it if the token is empty. The next page checks the token.</summary>
    /// <returns>The token.</returns>
    /// <exception cref="BadHttpRequestException">The form is rejected.</exception>
    public static async Task<string> SubmitAsync(HttpContext context, IridiumDashboardOptions options)
    {
        IFormCollection form = await PostedForm.ReadAsync(context, MaxFormBytes, context.RequestAborted);
        string token = form["token"].ToString().Trim();
        // Without a path, the browser limits the cookie to the dashboard's folder as it sees it.
        var cookie = new CookieOptions
        {
            HttpOnly = true,
            Secure = RequestOrigin.IsHttpsInBrowser(context.Request),
            SameSite = SameSiteMode.Lax,
            Path = null,
        };
        // A frame in another site gets only such a cookie, which no third site can use. Browsers accept it over HTTPS.
        if (cookie.Secure && options.FrameOrigins.Any(origin => origin != IridiumDashboardOptions.OwnOrigin))
        {
            cookie.SameSite = SameSiteMode.None;
            cookie.Extensions.Add("Partitioned");
        }
        if (token.Length == 0)
            context.Response.Cookies.Delete(Cookie, cookie);
        else
            context.Response.Cookies.Append(Cookie, token, cookie);
        return token;
    }
}
