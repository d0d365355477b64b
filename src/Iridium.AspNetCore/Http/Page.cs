using System.Text.Json;
using Iridium.AspNetCore.Responses;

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

    /// <summary>Only a page of one item is larger.</summary>
    private const int MaxBytes = 4 << 20;

    public static readonly ApiParameter After = new("after", "string", "The value of 'next' of the previous page.");

    public static readonly ApiParameter Limit = new(
        "limit",
        "integer",
        $"The size of the page, up to {MaxSize}. The default is {DefaultSize}."
    );

    /// <param name="items">The list from the page's first item on.</param>
    public static async Task<Page<T>> TakeAsync<T>(ApiRequest request, IAsyncEnumerable<T> items, Func<T, string> keyOf)
    {
        long limit = request.Number(Limit, 1, MaxSize) ?? DefaultSize;
        List<T> page = [];
        long bytes = 0;
        await foreach (T item in items.WithCancellation(request.Cancellation))
        {
            // Every item is measured, so that a list cannot be forgotten when its items come to hold a tenant's data.
            bytes += JsonSerializer.SerializeToUtf8Bytes(item, ApiJson.Options).Length;
            if (page.Count == limit || (page.Count > 0 && bytes > MaxBytes))
                return new Page<T>(page, keyOf(page[^1]));
            page.Add(item);
        }
        return new Page<T>(page, null);
    }

    /// <summary>Returns whether a key comes after the previous page.</summary>
    public static bool Follows(ApiRequest request, string key) => string.CompareOrdinal(key, request.Text(After)) > 0;
}
