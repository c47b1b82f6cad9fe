// What a real server does not do on request. test/features/archive/object-store has the contract.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { inspect } from "node:util";
import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import type { S3Address } from "../ports/store-address.ts";
import { urlOf } from "./s3-client.ts";
import { S3ObjectStore } from "./s3-object-store.ts";

const VARIABLES = {
  AWS_ACCESS_KEY_ID: "hidden-id",
  AWS_SECRET_ACCESS_KEY: "hidden-secret",
  AWS_SESSION_TOKEN: "hidden-token",
};
const RANGE = { start: 2, length: 3 };

function addressAt(endpoint: string): S3Address {
  const location = { kind: "s3", url: "s3://logs/p", bucket: "logs", prefix: "p/" } as const;
  const keys = { from: "environment" } as const;
  return { ...location, endpoint, region: "eu-west-1", isPathStyle: true, caFile: undefined, keys };
}

async function storeThat(
  answer: (response: ServerResponse, request: IncomingMessage) => void,
  address: Partial<S3Address> = {},
) {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    answer(response, request);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const time = new ManualTime();
  const options = { timers: time, variables: VARIABLES };
  const store = new S3ObjectStore({ ...addressAt(endpoint), ...address }, options);
  onTestFinished(async () => {
    await store.close();
    server.close().closeAllConnections();
  });
  return { store, requests, time, endpoint };
}

it.each([
  { status: 403, headers: {}, outcome: "0" },
  { status: 403, headers: { "x-amz-version-id": "v1" }, outcome: "s3:ListBucketVersions" },
  { status: 501, headers: { "x-amz-version-id": "v1" }, outcome: "0" },
])("a listing of versions that gets $status, beside $headers, gives $outcome", async (row) => {
  const { store } = await storeThat((response, { method }) => {
    response.writeHead(method === "GET" ? row.status : 200, { etag: "e", ...row.headers }).end();
  });
  const outcome = store.list("a/", { oldVersions: true }).then(({ length }) => `${length}`, String);
  expect(await outcome).toMatch(row.outcome === "0" ? /^0$/ : row.outcome);
});

it("old versions are listed once each across pages, without the current ones", async () => {
  const row = (key: string, isLatest = false) =>
    `<Version><Key>p/${key}</Key><IsLatest>${isLatest}</IsLatest><Size>1</Size></Version>`;
  const more = "<NextKeyMarker>p/b</NextKeyMarker><NextVersionIdMarker>7</NextVersionIdMarker>";
  const pages = [
    `${row("a", true)}${row("b")}<IsTruncated>true</IsTruncated>${more}`,
    `${row("b")}${row("c")}`,
  ];
  const { store, requests } = await storeThat((response) =>
    response.end(`<ListVersionsResult>${pages.shift()}</ListVersionsResult>`),
  );
  expect(await store.list("", { oldVersions: true })).toMatchObject([{ name: "b" }, { name: "c" }]);
  expect(requests[1]?.url).toContain("key-marker=p%2Fb&version-id-marker=7");
});

function listing(keys: readonly string[], token?: string): string {
  const rows = keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`);
  const more = token && `<NextContinuationToken>${token}</NextContinuationToken>`;
  const end = `<IsTruncated>${token !== undefined}</IsTruncated>${more ?? ""}`;
  return `<ListBucketResult>${rows.join("\n")}${end}</ListBucketResult>`;
}

it("signs an upload with its MD5 and session token, and keeps the connection", async () => {
  const { store, requests } = await storeThat((response) => response.setHeader("etag", "1").end());
  await store.put("a/b", [encodeUtf8("01"), encodeUtf8("23")]);
  await store.put("a/c", []);
  expect(requests[0]).toMatchObject({ method: "PUT", url: "/logs/p/a/b" });
  expect(requests[0]?.headers).toMatchObject({
    "content-length": "4",
    "content-md5": createHash("md5").update("0123").digest("base64"),
    "x-amz-security-token": "hidden-token",
    authorization: expect.stringMatching(/hidden-id\/\d+\/eu-west-1\/s3\/.*content-md5;host/),
  });
  expect(requests[1]?.socket).toBe(requests[0]?.socket);
});

it("sends no header that Ceph refuses without a signature", async () => {
  const { store, requests } = await storeThat((response) => response.setHeader("etag", "1").end());
  await store.put("a", [encodeUtf8("01")]);
  const { headers } = requests[0]!;
  const signed = /SignedHeaders=([^,]*)/.exec(headers.authorization!)![1]!.split(";");
  const checked = Object.keys(headers).filter((name) => /^(host$|content-type$|x-amz-)/.test(name));
  expect(signed).toEqual(expect.arrayContaining(checked));
});

it.each([
  ["/logs", "remove the bucket's name, logs, from the endpoint"],
  ["/other", "check that the endpoint names no bucket"],
])(
  "blames an endpoint that ends in %s if a listing is taken for a download",
  async (path, advice) => {
    const { endpoint } = await storeThat((response) => {
      response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
    });
    const { store } = await storeThat(() => {}, { endpoint: endpoint + path });
    await expect(store.list("")).rejects.toThrow(advice);
  },
);

it("lists which objects are in cold storage", async () => {
  const rows = ["DEEP_ARCHIVE", "GLACIER", "GLACIER_IR", "STANDARD"].map(
    (name) =>
      `<Contents><Key>p/${name}</Key><Size>1</Size><StorageClass>${name}</StorageClass></Contents>`,
  );
  const body = `<ListBucketResult>${rows.join("")}</ListBucketResult>`;
  const { store } = await storeThat((response) => response.end(body));
  const cold = (await store.list("")).filter(({ isCold }) => isCold);
  expect(cold.map(({ name }) => name)).toEqual(["DEEP_ARCHIVE", "GLACIER"]);
});

it("asks only uploads for encryption, and notices a store that ignores that", async () => {
  const { store, requests } = await storeThat((response) => response.setHeader("etag", "1").end(), {
    encryption: "AES256",
  });
  await expect(store.put("a", [])).rejects.toThrow("did not confirm that it encrypted");
  await store.get("a");
  expect(requests.map(({ headers }) => headers["x-amz-server-side-encryption"])).toEqual([
    "AES256",
    undefined,
  ]);
});

it("names the bucket in the host without path style", () => {
  const address = { ...addressAt("https://s3.example:8443/base"), isPathStyle: false };
  const url = urlOf(address, { method: "GET", key: "p/a", query: { token: "a+b =" } });
  expect(url.href).toBe("https://logs.s3.example:8443/base/p/a?token=a%2Bb%20%3D");
});

it.each([
  [403, "AccessDenied", "refused", "may list the bucket"],
  [403, "SignatureDoesNotMatch", "refused", "check the keys"],
  [403, "RequestTimeTooSkewed", "refused", "clocks"],
  [400, "ExpiredToken", "refused", "session token"],
  [301, "PermanentRedirect", "wrong-region", "the bucket is in eu-north-1"],
  [307, "TemporaryRedirect", "faulty", "the bucket is in eu-north-1"],
  [400, "AuthorizationHeaderMalformed", "wrong-region", "the bucket is in eu-north-1"],
  [404, "NoSuchBucket", "no-bucket", "create the bucket"],
  [404, "", "no-bucket", "the endpoint"],
  [503, "SlowDown", "overloaded", "503 SlowDown"],
  [507, "", "full", "make room"],
  [500, "InternalError", "faulty", "the store's own log"],
  [502, "", "unreachable", "behind that proxy"],
  [520, "", "unreachable", "behind that proxy"],
  [524, "", "unreachable", "behind that proxy"],
  [501, "NotImplemented", "other", "the store's own log"],
  [400, "RequestTimeout", "slow", "the network"],
  [400, "KMS.DisabledException", "refused", "check the KMS key"],
  [400, "BadDigest", "faulty", "in transit"],
  [400, "ThrottlingException", "overloaded", "limits of requests"],
  [200, "InternalError", "faulty", "200 InternalError"],
  [200, "SlowDown", "overloaded", "200 SlowDown"],
  [200, "AccessDenied", "refused", "200 AccessDenied"],
])("%i %s is the trouble %s after one request, and shows no key", async (...row) => {
  const [status, code, trouble, advice] = row;
  const { store, requests } = await storeThat((response, { headers }) => {
    response.writeHead(status, { location: "/elsewhere", "x-amz-bucket-region": "eu-north-1" });
    response.end(`<Error><Code>${code}</Code><Message>${inspect(headers)}</Message></Error>`);
  });
  const calls = [store.put("a", []), store.get("a", RANGE), store.list(""), store.delete("a")];
  const outcomes = await Promise.allSettled(calls);
  const reason = { trouble, message: expect.stringContaining(advice) };
  expect(outcomes).toMatchObject(calls.map(() => ({ reason })));
  expect(inspect(outcomes, { depth: 9 })).not.toContain("hidden");
  expect(requests).toHaveLength(4);
});

it.each(["deadline", "abort"])(
  "a body that hangs ends with its connection at the %s",
  async (by) => {
    const sent = Promise.withResolvers<void>();
    const { store, requests, time } = await storeThat((response) => {
      response.writeHead(200, { "content-length": 10 }).write("01234", () => sent.resolve());
    });
    const caller = new AbortController();
    const outcome = store.get("a", RANGE, caller.signal).catch((error: unknown) => error);
    await sent.promise;
    const closed = new Promise((resolve) => requests[0]?.socket.on("close", resolve));
    if (by === "abort") caller.abort({ by });
    else await time.advanceAsync(31_000);
    expect(await outcome).toMatchObject(by === "abort" ? { by } : { trouble: "slow" });
    await closed;
  },
);

it.each([{ "content-length": 10 }, {}])("a cut body is no object: %j", async (headers) => {
  const { store } = await storeThat((response) => {
    response.writeHead(200, headers).write("01234", () => response.destroy());
  });
  await expect(store.get("a")).rejects.toMatchObject({ trouble: "unreachable" });
});

it("cuts the range out itself for a store that ignores it", async () => {
  const { store } = await storeThat((response) => response.end("0123456789"));
  expect(decodeUtf8((await store.get("a", RANGE))!)).toBe("234");
});

it.each([
  ["bytes 0-2/10", "012"],
  ["bytes 2-3/10", "23"],
])("refuses the wrong range %s", async (range, body) => {
  const { store } = await storeThat((response) => {
    response.writeHead(206, { "content-range": range }).end(body);
  });
  await expect(store.get("a", RANGE)).rejects.toThrow("sent another range");
});

it("does not believe a web server that answers 200 to everything", async () => {
  const { store } = await storeThat((response) => response.end("<html>welcome</html>"));
  await expect(store.put("a", [])).rejects.toThrow("without an ETag");
  await expect(store.list("")).rejects.toThrow("sent no listing");
});

it.each(["", listing(["p/a"]).slice(0, -5)])(
  "the cut listing %j is worth a retry",
  async (body) => {
    const { store } = await storeThat((response) => response.end(body));
    await expect(store.list("")).rejects.toMatchObject({ isTransient: true });
  },
);

it("fills a listing from short pages, and leaves out names of other programs", async () => {
  const pages = [listing(["p/", "p/A b", "p/a"], "x&amp;y"), listing([], "z"), listing(["p/b"])];
  const { store, requests } = await storeThat((response) => response.end(pages.shift()));
  expect((await store.list("")).map(({ name }) => name)).toEqual(["a", "b"]);
  expect(requests[1]?.url).toContain("continuation-token=x%26y");
});

it.each([
  ["is not sorted", listing(["p/d", "p/c"])],
  ["ignores where to begin", listing(["p/a", "p/c"])],
  ["is cut without a token", listing(["p/c"], "")],
])("refuses a listing that %s", async (_what, body) => {
  const { store } = await storeThat((response) => response.end(body));
  await expect(store.list("", { after: "b" })).rejects.toMatchObject({ trouble: "other" });
});

it("continues a listing by its token alone", async () => {
  const pages = [listing(["p/a/c"], "x"), listing(["p/a/d"])];
  const { store, requests } = await storeThat((response) => response.end(pages.shift()));
  await store.list("a/", { after: "a/b" });
  expect(requests.map(({ url }) => url?.replace(/^.*list-type=2&|&max-keys.*/g, ""))).toEqual([
    "prefix=p%2Fa%2F&start-after=p%2Fa%2Fb",
    "prefix=p%2Fa%2F&continuation-token=x",
  ]);
});

it("gives each page of a listing its own deadline", async () => {
  const pages = [listing([], "x"), listing([], "y"), listing(["p/a"])];
  const { store, time } = await storeThat((response) => {
    void time.advanceAsync(20_000).then(() => response.end(pages.shift()));
  });
  expect(await store.list("")).toMatchObject([{ name: "a" }]);
});

it("takes a new connection after a temporary redirect", async () => {
  const { store, requests } = await storeThat((response) => response.writeHead(307).end("moved"));
  await expect(store.get("a")).rejects.toMatchObject({ isTransient: true });
  await expect(store.get("a")).rejects.toMatchObject({ isTransient: true });
  expect(requests[1]?.socket).not.toBe(requests[0]?.socket);
});

it.each([
  [301, "us-east-1", 1],
  [403, undefined, 2],
])("after status %i, signs for the fallback region %s", async (status, region, firstCount) => {
  const other = await storeThat((response) => response.end("found"));
  const fallback = { endpoint: other.endpoint, region: "us-east-1" };
  const first = await storeThat((response) => response.writeHead(status).end(), { fallback });
  await first.store.get("a").catch(() => {});
  await first.store.get("a").catch(() => {});
  expect(first.requests).toHaveLength(firstCount);
  expect(other.requests[1]?.headers.authorization?.split("/")[2]).toBe(region);
});
