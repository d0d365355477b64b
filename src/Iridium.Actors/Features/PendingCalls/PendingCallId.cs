using System.Buffers.Text;

namespace Iridium.Actors.Features.PendingCalls;

/// <summary>The form of a pending call's id, which is safe in URLs and shells.</summary>
internal static class PendingCallId
{
    private const string Prefix = "pend_";

    /// <summary>A worker must not be able to find two calls with the same id.</summary>
    private const int HashBytes = 24;

    public static string Of(ReadOnlySpan<byte> hash) => Prefix + Base64Url.EncodeToString(hash[..HashBytes]);

    public static bool IsValid(string id) =>
        id.Length == Prefix.Length + Base64Url.GetEncodedLength(HashBytes)
        && id.StartsWith(Prefix, StringComparison.Ordinal)
        && id.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');
}
