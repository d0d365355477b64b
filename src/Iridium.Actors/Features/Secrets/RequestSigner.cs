using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Secrets;

/// <summary>One attempt to send a request.</summary>
/// <param name="Id">It is the same in each attempt of that request.</param>
internal readonly record struct Attempt(string Id, DateTimeOffset Time);

/// <summary>Signs requests as Standard Webhooks specifies. It is pure.</summary>
internal static class RequestSigner
{
    /// <summary>The only value of <see cref="SecretUse.Sign"/>.</summary>
    public const string Standard = "standard";

    public const string SignatureHeader = "webhook-signature";

    /// <summary>A receiver sees signatures, from which it could find a shorter key by trying all.</summary>
    private const int MinKeyBytes = 16;

    /// <summary>Returns whether a secret's value is one key, or two with a space between them.</summary>
    public static bool AreKeys(string value) =>
        value.Split(' ') is { Length: <= 2 } keys && keys.All(key => DecodeKey(key).Length >= MinKeyBytes);

    /// <summary>Returns a key's Base64. Some senders show <c>v1,</c> before its prefix.</summary>
    public static string WithoutPrefix(string key) => key.Split("whsec_", 2) is ["" or "v1,", var rest] ? rest : key;

    /// <returns>No bytes if it is not a key.</returns>
    public static byte[] DecodeKey(string key)
    {
        string text = WithoutPrefix(key);
        byte[] bytes = new byte[text.Length];
        string padded = text.PadRight((text.Length + 3) / 4 * 4, '=');
        return Convert.TryFromBase64String(padded, bytes, out int length) ? bytes[..length] : [];
    }

    /// <summary>Returns the HMAC of a text and the bytes that follow it.</summary>
    public static byte[] Hash(HashAlgorithmName algorithm, byte[] key, string start, ReadOnlySpan<byte> rest)
    {
        using var hmac = IncrementalHash.CreateHMAC(algorithm, key);
        hmac.AppendData(Encoding.UTF8.GetBytes(start));
        hmac.AppendData(rest);
        return hmac.GetHashAndReset();
    }

    /// <summary>Adds the three headers. A program may choose the id, so that its own repetitions share one.</summary>
    /// <exception cref="HostException">The program's id is invalid.</exception>
    public static OutgoingRequest Sign(OutgoingRequest request, string keys, Attempt attempt)
    {
        string id = request.Find("webhook-id")?.Trim() ?? attempt.Id;
        // The signature for the id "a.4102444800" would also be one for the id "a" in the year 2100.
        if (id is "" || id.Contains('.'))
            throw HostException.As("ValueError", "the header webhook-id cannot be empty or contain a period");
        string time = attempt.Time.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        IEnumerable<string> signatures =
            from key in keys.Split(' ')
            let hash = Hash(HashAlgorithmName.SHA256, DecodeKey(key), $"{id}.{time}.", request.Body.Span)
            select $"v1,{Convert.ToBase64String(hash)}";
        return request
            .With("webhook-id", id)
            .With("webhook-timestamp", time)
            .With(SignatureHeader, string.Join(' ', signatures));
    }
}
