// Signs deliveries with the senders' own libraries. scripts/webhook-test runs it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { sign } from "@octokit/webhooks-methods";
import { Webhook } from "standardwebhooks";
import Stripe from "stripe";

const iridium = (input, ...words) => execFileSync(process.argv[2], words, { input, encoding: "utf8" }).trim();
const newKey = () => `whsec_${randomBytes(24).toString("base64")}`;
const now = () => Math.floor(Date.now() / 1000);

const senders = {
    standard: (key, id, body, time) => ({
        "webhook-id": id,
        "webhook-timestamp": `${time}`,
        "webhook-signature": new Webhook(key).sign(id, new Date(time * 1000), body),
    }),
    stripe: (secret, _, payload, timestamp) => ({
        "Stripe-Signature": Stripe.webhooks.generateTestHeaderString({ payload, secret, timestamp }),
    }),
    github: async (key, _, body) => ({
        "X-Hub-Signature-256": await sign(key, body),
        "X-GitHub-Delivery": crypto.randomUUID(),
    }),
};

for (const [scheme, headersOf] of Object.entries(senders)) {
    const [old, next] = [newKey(), newKey()];
    const create = (...keys) => iridium(`${keys.join("\n")}\n`, "webhooks", "create", scheme, "--verify", scheme);
    const url = create(old);
    // Parsing and writing this body again would change it.
    const bodyOf = text => `{ "data": {"id": "inner"},\r\n  "text": "${text}", "more": "é \\u00e9 🙂", "id": "evt_${text}" }\n`;
    const send = async (key, text, { time = now(), change = body => body, body = bodyOf(text) } = {}) => {
        const headers = await headersOf(key, `msg_${text}`, body, time);
        return (await fetch(url, { method: "POST", headers, body: change(body), duplex: "half" })).status;
    };

    assert.equal(await send(old, "first"), 202);
    assert.equal(await send(old, "first", { time: now() + 60 }), 202);
    assert.equal(await send(old, "chunked", { change: body => new Blob([body]).stream() }), 202);
    assert.equal(await send(old, "changed", { change: body => body.trim() }), 401);
    assert.equal(await send(next, "early"), 401);
    for (const offset of scheme === "github" ? [] : [-330, 330])
        assert.equal(await send(old, "stale", { time: now() + offset }), 401);
    assert.equal(await send(old, "form", { body: `${new URLSearchParams({ payload: bodyOf("form") })}` }), 202);

    assert.equal(create(next, old), url);
    assert.equal(await send(next, "first"), 202);
    assert.equal(await send(old, "during"), 202);
    assert.equal(create(next), url);
    assert.equal(await send(old, "late"), 401);
    assert.equal(await send(next, "last"), 202);

    const texts = JSON.parse(iridium("", "call", "inbox", "until_text", "last", "--output", "json"));
    assert.deepEqual(texts, ["first", "chunked", "form", "during", "last"]);
    console.log(`passed: ${scheme}`);
}
