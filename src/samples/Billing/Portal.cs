using Iridium.Dashboard;

namespace Billing;

/// <summary>The page on which merchants work. It shows Iridium's dashboard as a part of this product.</summary>
public static class Portal
{
    private const string Page = """
        <!doctype html>
        <html lang="en">
        <head>
          <meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
          <title>Tillbook</title><link rel="icon" href="/logo.svg">
          <style>
            body { display: flex; flex-direction: column; height: 100vh; margin: 0; font: 14px system-ui, sans-serif; }
            header { padding: 12px 24px; background: #0b3d30; color: #fff; }
            iframe { flex: 1; border: 0; }
          </style>
        </head>
        <body>
          <header><strong>Tillbook</strong> bills your customers. Below, you can change how.</header>
          <iframe src="/console/" title="Billing rules"></iframe>
        </body>
        </html>
        """;

    private const string Logo = """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24">
          <rect width="24" height="24" rx="6" fill="#0b7a5c"/>
          <path d="M7 8h10M12 8v9" stroke="#fff" stroke-width="2.5" stroke-linecap="round"/>
        </svg>
        """;

    public static void MapPortal(this WebApplication app)
    {
        app.MapGet("/", () => Results.Content(Page, "text/html"));
        app.MapGet("/logo.svg", () => Results.Content(Logo, "image/svg+xml"));

        // begin-snippet: billing-console
        app.MapIridiumDashboard(
            "/console",
            new IridiumDashboardOptions
            {
                FrameOrigins = [IridiumDashboardOptions.OwnOrigin], // or "https://app.example.com"
                ProductName = "Billing rules",
                Logo = new Uri("/logo.svg", UriKind.Relative),
                AccentColor = "#0b7a5c",
                AllowsTokenSignIn = true,
            }
        );
        // end-snippet
    }
}
