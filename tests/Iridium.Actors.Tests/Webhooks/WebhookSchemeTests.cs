using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Features.Webhooks;

namespace Iridium.Actors.Tests.Webhooks;

/// <summary><c>scripts/dev/webhook-test</c> checks the same schemes against the senders' libraries.</summary>
public sealed class WebhookSchemeTests
{
    private const long SignedAt = 1614265330;

    private const string StandardKey = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string StandardId = "msg_p5jXN8AQM9LWM0D4loKWxJek";
    private const string Standard = "g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";
    private const string Stripe = "6d63ed9ad3eafff616fca6b9b2c3937e86045b70bd3ce25a5db70a2ab1a2459e";
    private const string GitHub = "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
    private const string HashOfHello = "dffd6021bb2bd5b0af676290809ec3a53191dd81c7f70a4b28688a362182986f";

    [Theory]
    [InlineData(true, $"whsec_{StandardKey}", $"v1,{Standard}")]
    [InlineData(true, StandardKey, $"v1a,AAAA v1,AAAA v1,{Standard}", "svix", 299)]
    [InlineData(true, $"v1,whsec_{StandardKey}", $"v1,{Standard}, v1,AAAA", "webhook", -299)]
    [InlineData(false, StandardKey, $"v1,{Standard}", "webhook", 300)]
    [InlineData(false, StandardKey, $"v1,{Standard}", "webhook", -300)]
    [InlineData(false, StandardKey, $"v1,{Standard}", "webhook", 0, "another")]
    [InlineData(false, StandardKey, $"v2,{Standard}")]
    [InlineData(false, StandardKey, "v1,")]
    [InlineData(false, "whsec_AAAA", $"v1,{Standard}")]
    public void Standard_webhooks(
        bool isValid,
        string key,
        string signature,
        string brand = "webhook",
        int later = 0,
        string id = StandardId
    ) =>
        Assert.Equal(
            isValid ? id : null,
            Verify(
                new("standard"),
                key,
                """{"test": 2432232314}""",
                later,
                ($"{brand}-id", id),
                ($"{brand}-timestamp", $"{SignedAt}"),
                ($"{brand}-signature", signature)
            )
        );

    [Theory]
    [InlineData(true, $"t=1614265330,v1={Stripe}")]
    [InlineData(true, $"v0=00,v1=00, v1={Stripe},t=1614265330", 299)]
    [InlineData(false, $"t=1614265330,v1={Stripe}", 300)]
    [InlineData(false, $"t=1614265930,t=1614265330,v1={Stripe}", 600)]
    [InlineData(false, $"t=1614265330,t=1614265930,v1={Stripe}", 600)]
    [InlineData(false, $"t=1614265330,v0={Stripe}")]
    [InlineData(false, $"t=9223372036854775807,v1={Stripe}")]
    [InlineData(false, $"v1={Stripe}")]
    public void Stripe_signs_its_time_and_has_the_id_in_its_body(bool isValid, string header, int later = 0) =>
        Assert.Equal(
            isValid ? "evt_1" : null,
            Verify(
                new("stripe"),
                "whsec_test",
                """{"data": {"id": "ch_1"}, "id": "evt_1"}""",
                later,
                ("stripe-signature", header)
            )
        );

    [Fact]
    public void A_replay_to_GitHub_has_the_same_id_however_its_headers_are_changed()
    {
        Assert.Equal(HashOfHello, Deliver($"sha256={GitHub}"));
        Assert.Equal(HashOfHello, Deliver($"sha256=00, sha256={GitHub.ToUpperInvariant()}"));
        Assert.Null(Deliver(GitHub));
        Assert.Null(Deliver($"sha256={GitHub[..^2]}"));
        Assert.Null(Deliver($"sha256={GitHub}", "Hello, World!\n"));

        static string? Deliver(string signature, string body = "Hello, World!") =>
            Verify(
                new("github"),
                "It's a Secret to Everybody",
                body,
                0,
                ("x-hub-signature-256", signature),
                ("webhook-id", $"{Guid.NewGuid()}")
            );
    }

    [Fact]
    public void An_HMAC_can_be_set_up()
    {
        var scheme = new WebhookScheme("hmac", "Authorization", "HMAC ", "base64", "sha1");
        (string, string) header = ("authorization", "HMAC toj28mAkdLhnE/GTcmdV8Ale3Is=");

        Assert.Equal(HashOfHello, Verify(scheme, "key", "Hello, World!", 0, header));
        Assert.Null(Verify(scheme with { Algorithm = null }, "key", "Hello, World!", 0, header));
    }

    [Theory]
    [InlineData("")]
    [InlineData("""["id", "a"]""")]
    [InlineData("""{"id": 7}""")]
    [InlineData("""{"id": "\ud800"}""")]
    [InlineData("""{"id": "a\u0000"}""")]
    [InlineData("""{"data": {"id": "inner"}, "a": [""")]
    public void A_body_of_Stripe_without_a_usable_id_gets_a_hash(string body) =>
        Assert.Matches("^[0-9a-f]{64}$", WebhookSender.Of(new("stripe")).IdOf(RequestOf(body, [])));

    [Fact]
    public void Slack_signs_its_time_and_gets_its_challenge_only_if_that_is_signed()
    {
        const string Event = """{"event": {"text": "a&ssl_check=1&b"}, "event_id": "Ev1"}""";
        const string Challenge = """{"challenge": "xyz", "type": "url_verification"}""";

        Assert.Equal("Ev1", Deliver(Event, "c8151a3af9fc45dc74574c5957b38983472b8a4da20de7042315b90ff8c3f502"));
        Assert.Null(Deliver(Event, "c8151a3af9fc45dc74574c5957b38983472b8a4da20de7042315b90ff8c3f502", later: 300));
        Assert.Equal(
            "answer: xyz",
            Deliver(Challenge, "a857f77ce78b73adfea9abb128b84d75645db9d51d1d01e623f6cd349da4c250")
        );
        Assert.Null(Deliver(Challenge, "00"));
        Assert.Equal("answer: ", Deliver("token=t&ssl_check=1", ""));

        static string? Deliver(string body, string signature, int later = 0) =>
            Verify(
                new("slack"),
                "key",
                body,
                later,
                ("x-slack-request-timestamp", $"{SignedAt}"),
                ("x-slack-signature", $"v0={signature}")
            );
    }

    [Fact]
    public void Zoom_gets_its_token_signed_with_the_key_that_it_uses_and_a_stranger_nothing()
    {
        const string Challenge = """{"payload": {"plainToken": "abc"}, "event": "endpoint.url_validation"}""";
        const string OfChallenge = "ef9b08241097e78fe41cf722133d8abc5d06de73409784ed7b2d87f2fef94a35";
        const string OfHello = "ad3c550b65e02c4dc6aa8db42f91635511925589d47ddfa0027d98426e1eadbc";
        const string OfToken = "9c196e32dc0175f86f4b1cb89289d6619de6bee699e4c378e68309ed97a1a6ab";

        Assert.Equal(
            $$"""answer: {"plainToken":"abc","encryptedToken":"{{OfToken}}"}""",
            Deliver(Challenge, OfChallenge)
        );
        Assert.Null(Deliver(Challenge, OfHello));
        Assert.Equal(HashOfHello, Deliver("Hello, World!", OfHello));
        Assert.Null(Deliver("Hello, World!", OfHello, later: 300));

        static string? Deliver(string body, string signature, int later = 0) =>
            Verify(
                new("zoom"),
                "key",
                body,
                later,
                ("x-zm-request-timestamp", $"{SignedAt}"),
                ("x-zm-signature", $"v0={signature}")
            );
    }

    [Theory]
    [InlineData("asana", "x-hook-signature", "7f424e2d0ff6bd5dec626e0102755bafec91c3510f19739a4eaec8f3bc3a01a4")]
    [InlineData("trello", "x-trello-webhook", "YSAJdQlZ5eP4iukZ5O7bRaByIR4=")]
    public void Asana_signs_its_body_and_Trello_also_the_URL(string scheme, string header, string signature)
    {
        Assert.Equal(HashOfHello, Verify(new(scheme), "key", "Hello, World!", 0, (header, signature)));
        Assert.Null(Verify(new(scheme), "key", "Hello, World?", 0, (header, signature)));
    }

    [Theory]
    [InlineData(true, """{"aud": "https://proxy.example/hook?a=1", "exp": 1614265031}""")]
    [InlineData(true, """{"dat": {}}""", "key", "Bearer ")]
    [InlineData(false, "{}", "another")]
    [InlineData(false, """{"exp": 1614265030}""")]
    [InlineData(false, """{"exp": "never"}""")]
    [InlineData(false, """{"aud": "https://example.com/other"}""")]
    [InlineData(false, "[")]
    public void Monday_signs_a_token_for_one_URL(bool isValid, string claims, string key = "key", string start = "")
    {
        string signed = $"eyJhbGciOiJIUzI1NiJ9.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}";
        byte[] hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(signed));
        (string, string) header = ("authorization", $"{start}{signed}.{Base64Url.EncodeToString(hash)}");

        Assert.Equal(isValid ? HashOfHello : null, Verify(new("monday"), "key", "Hello, World!", 0, header));
    }

    [Fact]
    public void A_replay_to_Twilio_has_the_same_id_however_its_form_is_written()
    {
        string? id = Deliver("To=%2B1&Body=a+b");

        Assert.NotNull(id);
        Assert.Equal(id, Deliver("Body=%61%20b&To=%2B1&To=%2B1&"));
        Assert.Null(Deliver("To=%2B1&Body=a+b&From=2"));
        Assert.Null(Deliver($"To=%2B1&Body=a+b{new string('&', ReceivedRequest.MaxFields)}"));

        static string? Deliver(string body) =>
            Verify(new("twilio"), "key", body, 0, ("x-twilio-signature", "gfe3XSH3Fb05ieQ/Z0MgvjwCwxY="));
    }

    [Fact]
    public void A_replay_to_Twilio_cannot_unescape_a_field_into_a_multipart_form()
    {
        (string, string) signature = ("x-twilio-signature", "vKqhQyodEoA98MTThvYp9vpxDNk=");

        Assert.NotNull(Verify(new("twilio"), "key", "Body=a%0D%0Ab", 0, signature));
        Assert.Null(Verify(new("twilio"), "key", "Body=a\r\nb", 0, signature));
    }

    [Fact]
    public void A_replay_to_Twilio_has_the_same_id_if_a_field_is_moved_into_its_query()
    {
        var sender = WebhookSender.Of(new("twilio"));

        Assert.Equal(IdOf("shop=1", "Body=a&To=2"), IdOf("shop=1Bodya", "To=2"));
        Assert.NotEqual(IdOf("shop=1", "Body=a&To=2"), IdOf("shop=2", "Body=a&To=2"));

        string IdOf(string query, string body) => sender.IdOf(RequestOf(body, []) with { Query = query });
    }

    [Theory]
    [InlineData(true, """{"more": {"value": 1}, "value": [{"clientState": "key"}, {"clientState": "k\u0065y"}]}""")]
    [InlineData(false, """{"value": [{"clientState": "key"}, {"clientState": "other"}]}""")]
    [InlineData(false, """{"value": [{"clientState": "key"}, {"resourceData": {"clientState": "key"}}]}""")]
    [InlineData(false, """{"value": [{"clientState": "key"}, 1]}""")]
    [InlineData(false, """{"value": [{"clientState": "key"}""")]
    [InlineData(false, """{"value": []}""")]
    [InlineData(false, "{}")]
    [InlineData(false, "")]
    public void Each_notification_of_Microsoft_Graph_needs_the_key(bool isValid, string body) =>
        Assert.Equal(isValid, Verify(new("microsoft-graph"), "key", body, 0) is not null);

    [Theory]
    [InlineData(true, """ "id": "n1" """)]
    [InlineData(true, """ "resourceData": {"@odata.etag": "7"} """)]
    [InlineData(false, """ "changeType": "updated", "resourceData": {"id": "drive"} """)]
    public void Equal_notifications_are_one_event_only_if_they_name_a_change(bool isOne, string members)
    {
        string body = $$"""{"value": [{ {{members}}, "clientState": "key"}]}""";
        var sender = WebhookSender.Of(new("microsoft-graph"));
        ReceivedRequest request = RequestOf(body, []);

        Assert.Equal(isOne, sender.IdOf(request) == sender.IdOf(request));
        Assert.Equal(body.Replace("key", ""), Encoding.UTF8.GetString(sender.ShownBody(request.Body).Span));
    }

    private static ReceivedRequest RequestOf(string body, (string, string)[] headers) =>
        new("POST", "", headers.ToDictionary(), Encoding.UTF8.GetBytes(body));

    /// <returns>The id or the answer to a handshake; null if the delivery is rejected.</returns>
    private static string? Verify(
        WebhookScheme scheme,
        string key,
        string text,
        int later,
        params (string Name, string Value)[] sent
    )
    {
        var secrets = new WebhookSecrets(["b3RoZXI", key]);
        var now = DateTimeOffset.FromUnixTimeSeconds(SignedAt + later);
        var check = new WebhookCheck(
            scheme.Complete(secrets),
            secrets,
            RequestOf(text, sent),
            "https://example.com/hook",
            now
        );
        var sender = WebhookSender.Of(scheme);
        if (sender.Handshake(check) is { } answer)
            return $"answer: {answer.Text}";
        return check.FindFault() is null ? sender.IdOf(check.Request) : null;
    }
}
