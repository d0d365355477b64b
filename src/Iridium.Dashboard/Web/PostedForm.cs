using Microsoft.AspNetCore.Http.Features;

namespace Iridium.Dashboard.Web;

/// <summary>Reads a form that one of the dashboard's own pages has sent.</summary>
internal static class PostedForm
{
    /// <exception cref="BadHttpRequestException">
    /// The form comes from elsewhere, is too large, or is malformed.
    /// </exception>
    public static async Task<IFormCollection> ReadAsync(
        HttpContext context,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        // Another site's form cannot set a header, so this holds even where a proxy removes the Origin header.
        bool isFromDashboard = context.Request.Headers.ContainsKey("Iridium-Dashboard");
        string contentType = context.Request.ContentType ?? "";
        bool isForm = contentType.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase);
        if (!isFromDashboard || !isForm)
            throw new BadHttpRequestException(
                "Only the dashboard's own pages can send this request. Use the HTTP API instead.",
                StatusCodes.Status403Forbidden
            );
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = maxBytes;
        try
        {
            return await context.Request.ReadFormAsync(cancellationToken);
        }
        catch (Exception malformed)
            when (malformed
                    is InvalidDataException
                        or NotSupportedException
                        or (IOException and not BadHttpRequestException)
            )
        {
            // Otherwise the server tries to drain the broken connection, and logs an error.
            if (malformed is IOException)
                context.Abort();
            throw new BadHttpRequestException($"The form cannot be read: {malformed.Message}");
        }
    }
}
