namespace Iridium.AspNetCore.Http;

/// <summary>A part of a list.</summary>
/// <param name="Next">The value of <c>after</c> for the next page; null on the last page.</param>
internal sealed record Page<T>(IReadOnlyList<T> Items, string? Next);

internal static class Page
{
    /// <summary>Keeps the response small for a caller that specifies no limit.</summary>
    private const int DefaultSize = 100;

    /// <summary>Bounds the items that one request makes the node read and hold in memory.</summary>
    private const int MaxSize = 1000;

    public static readonly ApiParameter After = new("after", "string", "The value of 'next' of the previous page.");

    public static readonly ApiParameter Limit = new(
        "limit",
        "integer",
        $"The size of the page, up to {MaxSize}. The default is {DefaultSize}."
    );

    public static int SizeOf(ApiRequest request) => (int)(request.Number(Limit, 1, MaxSize) ?? DefaultSize);

    /// <param name="items">The list from the page's first item on.</param>
    public static async Task<Page<T>> TakeAsync<T>(ApiRequest request, IAsyncEnumerable<T> items, Func<T, string> keyOf)
    {
        int limit = SizeOf(request);
        List<T> page = await items.Take(limit + 1).ToListAsync(request.Cancellation);
        return page.Count > limit ? new Page<T>(page[..limit], keyOf(page[limit - 1])) : new Page<T>(page, null);
    }

    /// <summary>Returns whether a key comes after the previous page.</summary>
    public static bool Follows(ApiRequest request, string key) => string.CompareOrdinal(key, request.Text(After)) > 0;
}
