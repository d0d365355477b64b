using Iridium.Palladium;

namespace Iridium.Dashboard.Pages;

/// <summary>What a failed request shows: the problem, or the form for signing in.</summary>
internal static class ErrorPage
{
    /// <summary>Renders the response to a request that has failed. Its status code is already set.</summary>
    /// <param name="visit">Null if the caller was not admitted.</param>
    public static Html Render(
        HttpContext context,
        IridiumDashboardOptions options,
        DashboardRoute route,
        Visit? visit,
        Exception failure
    )
    {
        int status = context.Response.StatusCode;
        Wording wording = visit?.Wording ?? new Wording(isForOperator: options.ProductName is null);
        string? traceback = (failure as UncaughtException)?.Traceback ?? (failure as LimitException)?.Traceback;
        Html problem = Parts.Problem(wording.Of(failure), wording.Of(traceback));
        bool isFragment = HttpMethods.IsPost(context.Request.Method) || route.IsPart;
        if (isFragment)
            return problem;
        if (status == StatusCodes.Status401Unauthorized && options.AllowsTokenSignIn)
            return SignInForm(context, options);
        string title = status == StatusCodes.Status404NotFound ? T("Not found") : T("This page cannot be shown");
        Html home = Parts.LinkButton(visit?.Link("") ?? "./", T("Go to the start"));
        Html content = $"""<div class="card centered"><h1>{title}</h1>{problem} {home}</div>""";
        return Layout.Render(options, visit, T("Error"), null, content, isLive: status >= 500);
    }

    private static Html SignInForm(HttpContext context, IridiumDashboardOptions options)
    {
        Html form = $"""
            <form class="card centered" method="post" action="sign-in" data-reload>
            <h1>{T("Sign in")}</h1>
            <p class="muted">{HintOf(options)}</p>
            {(TokenSignIn.IsSignedIn(context) ? Parts.Problem(T("The token is invalid, revoked or expired.")) : None)}
            <label>{T("Token")} <input name="token" type="password" required autofocus autocomplete="off"></label>
            <button class="primary">{T("Sign in")}</button>
            </form>
            """;
        return Layout.Render(options, null, T("Sign in"), "", form);
    }

    /// <summary>A product's customers get their tokens from that product.</summary>
    private static Html HintOf(IridiumDashboardOptions options) =>
        options.ProductName is { } product
            ? H($"Paste your access token for {product}.")
            : $"""
                Paste a token with the role <code>read</code>.
                An administrator creates one with <code>iridium token create</code>.
                """;
}
