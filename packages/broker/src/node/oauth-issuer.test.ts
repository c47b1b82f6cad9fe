import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogFields, present, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from "jose";
import { expect, it, onTestFinished } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { OAuthIssuer } from "./oauth-issuer.ts";

const EXPIRY_SECONDS = 4_000_000_000;
const CLAIMS = { iss: "issuer", aud: ["other", "log"], sub: "adm", exp: EXPIRY_SECONDS };
const ADM = { user: "adm", expiresMs: EXPIRY_SECONDS * 1_000 };
const RETRIABLE = { code: "BROKER_NOT_AVAILABLE", retriable: true };

async function keyOf(kid: string | undefined, alg = "ES256") {
  const pair = await generateKeyPair(alg);
  return {
    published: { ...(await exportJWK(pair.publicKey)), kid },
    sign: (claims: object = {}) =>
      new SignJWT({ ...CLAIMS, ...claims })
        .setProtectedHeader({ alg, ...(kid && { kid }) })
        .sign(pair.privateKey),
  };
}

const first = await keyOf("first");
const sameId = await keyOf("first");

function configOf(...settings: readonly string[]) {
  const flags = ["node.id=1", "data.dir=d", ...settings.map((each) => `access.oauth.${each}`)];
  return present(loadBrokerConfig({ flags }).access.oauth, "the issuer");
}

/** An issuer whose keys come from a server on loopback. The test changes `served`. */
async function start(...settings: readonly string[]) {
  const served = { status: 200, keys: [first.published] as object[], count: 0 };
  const server = createServer((_, response) => {
    served.count++;
    response.writeHead(served.status, { location: "/moved", connection: "close" });
    response.end(JSON.stringify({ keys: served.keys }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const time = new ManualTime();
  const config = configOf("issuer=issuer", "audience=log", `jwks.url=${url}`, ...settings);
  const lines: LogFields[] = [];
  const logger = { ...silentLogger, warn: (fields: LogFields) => lines.push(fields) };
  return { served, time, lines, issuer: new OAuthIssuer(config, time, logger) };
}

it("takes the user from the configured claim, with each kind of key", async () => {
  const { issuer, served } = await start("user.claim=client_id");
  const keys = [first, await keyOf("rsa", "RS256"), await keyOf("edwards", "EdDSA")];
  served.keys = keys.map(({ published }) => published);
  for (const { sign } of keys) {
    expect(await issuer.verify(await sign({ client_id: "billing" }))).toEqual({
      ...ADM,
      user: "billing",
    });
  }
  expect(served.count).toBe(1);
});

it("refuses wrong claims, wrong signatures and symmetric algorithms", async () => {
  const { issuer, served, time } = await start();
  const now = Math.floor(time.wallMs() / 1_000);
  const secret = Buffer.alloc(32, 1);
  served.keys.push({ kty: "oct", kid: "shared", k: secret.toString("base64url") });
  const claims = [
    { iss: "other" },
    { aud: "other" },
    { aud: undefined },
    { exp: undefined },
    { exp: now },
    { nbf: now + 61 },
    { sub: 7 },
  ];
  const tokens = await Promise.all([
    ...claims.map(first.sign),
    sameId.sign(),
    new SignJWT(CLAIMS).setProtectedHeader({ alg: "HS256", kid: "shared" }).sign(secret),
  ]);
  for (const token of [...tokens, new UnsecuredJWT(CLAIMS).encode(), "", "a.b.c"]) {
    expect([token, await issuer.verify(token)]).toEqual([token, undefined]);
  }
  expect(await issuer.verify(await first.sign({ nbf: now + 60 }))).toEqual(ADM);
});

it("follows a rotation of keys, and asks at most once in five seconds", async () => {
  const { issuer, served, time } = await start();
  const second = await keyOf("second");
  const [old, renewed] = [await first.sign(), await second.sign()];
  await Promise.allSettled([old, renewed, renewed].map((token) => issuer.verify(token)));
  expect(served.count).toBe(1);
  served.keys.push(second.published);
  time.advance(5_000);
  expect(await issuer.verify(renewed)).toEqual(ADM);
  served.keys.shift();
  time.advance(300_000);
  expect(await issuer.verify(old)).toBeUndefined();
});

it.each([
  ["an id", first, await keyOf("second")],
  ["no id", await keyOf(undefined), await keyOf(undefined)],
])(
  "refuses a key with %s for good only by keys that it loaded after the token came",
  async (_id, old, next) => {
    const { issuer, served, time } = await start();
    const renewed = await next.sign();
    served.keys = [old.published];
    expect(await issuer.verify(renewed)).toBeUndefined();
    served.keys = [next.published];
    time.advance(4_999);
    await expect(issuer.verify(renewed)).rejects.toMatchObject(RETRIABLE);
    time.advance(1);
    expect(await issuer.verify(renewed)).toEqual(ADM);
    expect(served.count).toBe(2);
  },
);

it("compares the audience with the configured claim alone", async () => {
  const { issuer } = await start("audience.claim=client_id");
  expect(await issuer.verify(await first.sign({ aud: undefined, client_id: "log" }))).toEqual(ADM);
  for (const claims of [{}, { client_id: "logs" }]) {
    expect(await issuer.verify(await first.sign(claims))).toBeUndefined();
  }
});

it("finds the user in a nested claim, whose names may have dots", async () => {
  const { issuer } = await start("user.claim=kubernetes.io.account.name");
  const nested = { kubernetes: 1, "kubernetes.io": { account: { name: "billing" } } };
  const userOf = async (claims: object) => (await issuer.verify(await first.sign(claims)))?.user;
  expect(await userOf(nested)).toBe("billing");
  expect(await userOf({ ...nested, "kubernetes.io.account.name": "shop" })).toBe("shop");
  expect(await userOf({ "kubernetes.io": { account: null } })).toBeUndefined();
});

it("logs why it refuses, with the subject only if the signature is good", async () => {
  const { issuer, lines } = await start();
  for (const claims of [{ aud: "other" }, { iss: "other" }, { exp: 1 }]) {
    await issuer.verify(await first.sign(claims));
  }
  await issuer.verify(await sameId.sign());
  expect(lines).toMatchObject([
    { subject: "adm", reason: "its claim aud lacks access.oauth.audience" },
    { subject: "adm", reason: "its claim iss is not accepted" },
    { subject: "adm", reason: "its claim exp is not accepted" },
    { subject: undefined, reason: "ERR_JWS_SIGNATURE_VERIFICATION_FAILED" },
  ]);
});

it("keeps its keys for an hour of an outage, and then asks clients to retry", async () => {
  const { issuer, served, time } = await start();
  const token = await first.sign();
  await issuer.verify(token);
  served.status = 503;
  time.advance(3_599_999);
  expect(await issuer.verify(token)).toEqual(ADM);
  const unknown = await keyOf("new");
  await expect(issuer.verify(await unknown.sign())).rejects.toMatchObject(RETRIABLE);
  time.advance(1);
  await expect(issuer.verify(token)).rejects.toMatchObject(RETRIABLE);
  served.status = 200;
  time.advance(5_000);
  expect(await issuer.verify(token)).toEqual(ADM);
});

it.each([
  ["a redirect", { status: 302 }],
  ["an answer without keys", { keys: undefined }],
  ["an answer above 1 MiB", { keys: [first.published, { kty: "x".repeat(2 ** 20) }] }],
])("takes no keys from %s", async (_name, answer) => {
  const { issuer, served } = await start();
  Object.assign(served, answer);
  await expect(issuer.verify(await first.sign())).rejects.toMatchObject(RETRIABLE);
  expect(served.count).toBe(1);
});

it("reads keys from a file, which must be usable at the start", async () => {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-jwks-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "keys.json");
  const config = configOf("issuer=issuer", "audience=log", `jwks.file=${path}`);
  const open = () => new OAuthIssuer(config, new ManualTime(), silentLogger);
  await writeFile(path, JSON.stringify(first.published));
  expect(open).toThrow("does not point to a JSON Web Key Set");
  await writeFile(path, `\uFEFF${JSON.stringify({ keys: [first.published] })}`);
  expect(await open().verify(await first.sign())).toEqual(ADM);
});

it("needs an audience, and one source of keys that cannot be altered on the way", () => {
  expect(() => configOf("issuer=i", "jwks.file=f")).toThrow("needs both");
  expect(() => configOf("issuer=i", "audience=a")).toThrow("needs either");
  for (const url of ["http://issuer.invalid", "https://a:b@127.0.0.1", "keys.json"]) {
    expect(() => configOf("issuer=i", "audience=a", `jwks.url=${url}`)).toThrow("must be https");
  }
});
