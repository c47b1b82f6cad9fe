// `strata queue work --url` in a real process, against a real cluster and local HTTP servers.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { DEADLINES } from "@stratalog/base/testing";
import { bytes, type NewQueue, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { Webhook } from "standardwebhooks";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { jobReceiver } from "../../../examples/job-receiver.ts";
import { canMakeCertificates, makeCertificates, pemOf } from "../../kit/clusters/certificates.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { startStrata } from "../../kit/strata/strata-process.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const newSecret = (): string => `whsec_${randomBytes(32).toString("base64")}`;
const SECRET = newSecret();
const QUICK = { backoffMs: 1, maxBackoffMs: 1 };

let cluster: TestCluster;
let log: Stratalog;
let folder: string;
const cleanUps: (() => unknown)[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  folder = await mkdtemp(join(tmpdir(), "stratalog-push-"));
});

afterAll(async () => {
  for (const cleanUp of cleanUps) cleanUp();
  await cluster.stop();
  await rm(folder, { recursive: true });
});

interface Push {
  readonly url: string;
  readonly headers: Record<string, string>;
  readonly body: Buffer;
  readonly text: string;
  readonly response: ServerResponse;
}

/** An endpoint. `respond` returns a status, or nothing if it takes care of the response. */
async function serve(respond: (push: Push) => unknown, port = 0) {
  const pushes: Push[] = [];
  const receive = async (request: IncomingMessage, response: ServerResponse) => {
    const { url, headers } = request;
    const body = await buffer(request);
    const push = { url, headers, body, text: body.toString(), response } as Push;
    pushes.push(push);
    const status = await respond(push);
    if (typeof status === "number") response.writeHead(status).end();
  };
  const server = createServer((request, response) => void receive(request, response));
  await once(server.listen(port, "127.0.0.1"), "listening");
  cleanUps.push(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as { port: number }).port}`;
  const received = (count: number) => eventually(`${count} requests`, () => pushes.length >= count);
  return { host, url: `http://${host}/jobs`, pushes, received };
}

async function queueOf(name: string, values: readonly unknown[], settings?: Partial<NewQueue>) {
  await log.admin().createQueue({ name, partitions: 1, ...settings });
  const queue = log.queue({ name, result: bytes });
  await queue.addBatch(values.map((value) => ({ value })));
  return queue;
}

const environmentWith = (secret: string) => ({
  STRATALOG_BROKERS: cluster.addresses.join(","),
  STRATALOG_REQUEST_TIMEOUT: "2m",
  STRATA_QUEUE_WORK_SECRET: secret,
});

function work(line: string, secret = SECRET, variables = {}) {
  const env = environmentWith(secret);
  const worker = startStrata(["queue", "work", ...line.split(" ")], { ...env, ...variables });
  cleanUps.push(() => worker.child.kill("SIGKILL"));
  const logged = (text: string, count: number) =>
    eventually(
      () => `${count} times "${text}" in ${worker.stderr}`,
      () => worker.stderr.split(text).length > count,
    );
  const stop = () => (worker.child.kill("SIGTERM"), worker.finished);
  return Object.assign(worker, { logged, stop });
}

const numbered = (count: number) => Array.from({ length: count }, (_, at) => String(at));
const deadOf = async (name: string) =>
  (await log.queue({ name }).peek({ state: "dead" })).map(({ error }) => error);

/** Responds to the first request at once, and to later ones only when ten have been open together. */
function needingTenAtOnce() {
  let count = 0;
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return async () => {
    if (++count === 11) open();
    if (count > 1) await opened;
    return 200;
  };
}

describe("an outage", () => {
  test("of refused connections costs no attempt, and full concurrency returns", async () => {
    await queueOf("refused", numbered(40), { retry: { attempts: 1 } });
    const [port] = await freePorts(1);
    const worker = work(`refused --url http://127.0.0.1:${port} --concurrency 10`);
    await worker.says("one job at a time");
    await worker.logged("given back after ECONNREFUSED", worker.stderr.split("ECONNREF").length);
    const { pushes } = await serve(needingTenAtOnce(), port);
    await worker.logged(": done", 40);
    expect(new Set(pushes.map(({ text }) => text)).size).toBe(40);
    expect((await worker.stop()).stderr).toContain("works again");
  });

  test("behind a proxy leaves a backlog alive, and full concurrency returns", async () => {
    await queueOf("proxied", numbered(40), { partitions: 3 });
    let respond = (): unknown => 502;
    const worker = work(`proxied --url ${(await serve(() => respond())).url} --concurrency 10`);
    await worker.says("one job at a time");
    await worker.logged("HTTP_502", worker.stderr.split("HTTP_502").length + 1);
    respond = needingTenAtOnce();
    await worker.logged(": done", 40);
    expect(await deadOf("proxied")).toEqual([]);
    await worker.stop();
  });

  test("is probed with another job each time, although the queue offers the same", async () => {
    await queueOf("probed", numbered(20), { retry: { attempts: 10, backoffMs: 0 } });
    const { url, pushes } = await serve(() => 500);
    // Four jobs use all attempts but their last, and the fifth shows the outage.
    await work(`probed --url ${url} --max 40`).finished;
    const probes = pushes.slice(-3).map(({ headers }) => headers["stratalog-attempt"]);
    expect(probes).toEqual(["1", "1", "1"]);
    expect(await deadOf("probed")).toEqual([]);
  });

  test("that outlasts all attempts and a restart of the worker leaves the jobs alive", async () => {
    await queueOf("long", numbered(2), { retry: { attempts: 2, ...QUICK } });
    let isUp = false;
    const { url, pushes } = await serve(({ response }) => {
      if (isUp) return 200;
      return pushes.length % 4 === 0 ? response.destroy() : 501 + (pushes.length % 4);
    });
    const first = await work(`long --url ${url} --max 7`).finished;
    expect(first.stderr).toContain("2 failed, 5 given back");
    expect((await work(`long --url ${url} --max 4`).finished).stderr).toContain("4 given back");
    isUp = true;
    expect((await work(`long --url ${url} --max 2`).finished).stderr).toContain("2 done");
  });

  test("or a 429 does not send a job with one attempt twice", async () => {
    await queueOf("once", ["502", "429"], { retry: { attempts: 1 } });
    await work(`once --url ${(await serve(({ text }) => Number(text))).url} --max 2`).finished;
    expect(await deadOf("once")).toMatchObject([{ code: "HTTP_502" }, { code: "HTTP_429" }]);
  });

  test("is not assumed for 429, which lowers the concurrency and costs no attempt", async () => {
    await queueOf("throttled", numbered(10), { retry: { attempts: 2 } });
    // The endpoint is busy with two requests until it has refused a third.
    const refused = Promise.withResolvers<void>();
    const { url, pushes } = await serve(async () => {
      const { length } = pushes;
      if (length === 3) return 429;
      await refused.promise;
      return 200;
    });
    const worker = work(`throttled --url ${url} --concurrency 10`);
    await worker.says("given back after HTTP_429");
    refused.resolve();
    await worker.logged(": done", 10);
    expect(pushes.filter(({ headers }) => headers["stratalog-attempt"] !== "1")).toEqual([]);
    expect((await worker.stop()).stderr).toContain("responds with 429, so the worker slows down");
  });

  test("is not assumed for a job that always gets 500", async () => {
    await queueOf("poison", numbered(20), { retry: QUICK });
    const { url } = await serve(({ text }) => (text === "3" ? 500 : 200));
    await work(`poison --url ${url} --concurrency 4 --max 24`).finished;
    expect(await deadOf("poison")).toMatchObject([{ code: "HTTP_500" }]);
  });

  test("is no longer assumed for a job that gets 502 once another one succeeds", async () => {
    const queue = await queueOf("crash", ["bad"], { retry: { attempts: 2, ...QUICK } });
    const worker = work(
      `crash --url ${(await serve(({ text }) => (text === "bad" ? 502 : 200))).url}`,
    );
    await worker.says("given back after HTTP_502");
    await queue.add({ value: "good" });
    await eventually("a dead job", async () => (await deadOf("crash")).length === 1);
    await worker.stop();
  });

  test("does not delay Ctrl-C by its pause", async () => {
    await queueOf("paused", numbered(9));
    const { url } = await serve(({ response }) =>
      response.writeHead(503, { "retry-after": 300 }).end(),
    );
    const worker = work(`paused --url ${url}`);
    await worker.logged("HTTP_503", 5);
    expect(await worker.stop()).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("5 failed"),
    });
  });
});

describe("a request", () => {
  test("has the exact value, headers as text, and a signature for each of two secrets", async () => {
    const values = [Buffer.from('{"n": 12345678901234567890123}'), Buffer.of(0, 255, 192, 10)];
    const queue = await queueOf("exact", values);
    const headers = { "X y\r\n:é": Buffer.of(255, 13, 10, 37), "webhook-id": " forged" };
    await queue.add({ key: "a\r\nx-evil: 1\u001B[2J", value: null, headers });
    const secrets = [newSecret(), newSecret()];
    await writeFile(join(folder, "two"), `${secrets.join("\r\n")}\r\n`);
    const { url, pushes } = await serve(() => 204);
    const { stderr } = await work(`exact --url ${url} --secret-file ${folder}/two --max 3`)
      .finished;

    expect(pushes.map(({ body }) => body)).toEqual([...values, Buffer.of()]);
    for (const push of pushes) {
      const verify = (secret: string) =>
        new Webhook(secret).verify(push.body, push.headers, { jsonParse: false });
      secrets.forEach(verify);
      expect(() => verify(SECRET)).toThrow("No matching signature");
    }
    expect(pushes[0]?.headers["content-type"]).toBe("application/json");
    expect(pushes[2]?.headers).toMatchObject({
      "content-type": "application/octet-stream",
      "stratalog-address": "0/2",
      "stratalog-key": "a%0D%0Ax-evil: 1%1B[2J",
      "stratalog-header-%58%20y%0d%0a%3a%c3%a9": "%FF%0D%0A%25",
      "stratalog-header-webhook-id": "%20forged",
    });
    expect(stderr).not.toMatch(/evil/);
  });

  test("is accepted by the guide's receiver", async () => {
    await queueOf("guide", ['{"to":"ann"}', "not JSON", "1"]);
    const values: unknown[] = [];
    const receive = jobReceiver(SECRET, async (value) => void values.push(value));
    const { url } = await serve(async ({ headers, body }) => {
      return (await receive(new Request(url, { method: "POST", headers, body }))).status;
    });
    expect((await work(`guide --url ${url} --max 2`).finished).stderr).toContain("1 done, 1 dead");
    const forged = await work(`guide --url ${url} --max 1`, newSecret()).finished;
    expect(forged.stderr).toContain("failed with HTTP_401");
    expect(values).toEqual([{ to: "ann" }]);
  });

  test("is refused by the guide's receiver with the reason if a clock is wrong", async () => {
    const headers = { "webhook-id": "a", "webhook-timestamp": "1", "webhook-signature": "v1,a" };
    const request = new Request("http://127.0.0.1", { method: "POST", headers });
    const response = await jobReceiver(SECRET, async () => {})(request);
    expect([response.status, await response.text()]).toEqual([401, expect.stringMatching(/old/)]);
  });

  test("has the same id in each attempt, and another for the address in a new topic", async () => {
    const { url, pushes } = await serve(({ headers }) =>
      headers["stratalog-attempt"] === "1" ? 500 : 200,
    );
    await queueOf("ids", ["a", "a"], { retry: QUICK });
    await work(`ids --url ${url} --max 4`).finished;
    await log.admin().deleteTopic("ids");
    await queueOf("ids", ["a"], { retry: QUICK });
    await work(`ids --url ${url} --max 2`).finished;
    const ids = pushes.map(({ headers }) => headers["webhook-id"]);
    expect([...new Set(ids)].map((id) => ids.filter((each) => each === id).length)).toEqual([
      2, 2, 2,
    ]);
  });

  test("fails with an inert reason that has no secret, and follows no redirect", async () => {
    const queue = await queueOf("reasons", ["echo", "moved", "422"], { retry: { attempts: 1 } });
    await queue.add({ key: "k".repeat(70_000), value: "large" });
    const { host, pushes } = await serve(({ text, url, headers, response }) => {
      if (text === "moved") return response.writeHead(307, { location: "/other" }).end();
      if (text === "422") return 422;
      return response
        .writeHead(500)
        .end(`\u001B[2J\r\n${url} ${headers.authorization} p@ss t+ken ${SECRET}`);
    });
    const url = `http://anna:p%40ss@${host}/jobs?key=t%2Bken`;
    const { stderr } = await work(`reasons --url ${url} --max 4`).finished;
    expect(pushes.map((push) => push.url)).toEqual(Array(3).fill("/jobs?key=t%2Bken"));
    expect(pushes[0]?.headers.authorization).toBe(`Basic ${btoa("anna:p@ss")}`);
    expect(await deadOf("reasons")).toMatchObject([
      { code: "HTTP_500", message: "\\u001b[2J /jobs?*** Basic *** *** *** whsec_***" },
      { code: "HTTP_307" },
      { code: "HTTP_422" },
      { code: "HEADERS_TOO_LARGE" },
    ]);
    expect(stderr).not.toMatch(/anna|p%40ss|key=|whsec/);
  });

  test("has the headers of a file from Windows, which no error shows", async () => {
    await queueOf("own", ["a"], { retry: { attempts: 1 } });
    const text = "\uFEFFAuthorization: Bearer hidden-token\r\n\r\nUser-Agent: hidden agent\r\n";
    await writeFile(join(folder, "headers"), text, "utf16le");
    const { url, pushes } = await serve(({ headers, response }) =>
      response.writeHead(401).end(`Bearer hidden-token? hidden-token ${headers["user-agent"]}`),
    );
    const { stderr } = await work(`own --url ${url} --header-file ${folder}/headers --max 1`)
      .finished;
    expect(pushes[0]?.headers).toMatchObject({
      authorization: "Bearer hidden-token",
      "user-agent": "hidden agent",
    });
    expect(await deadOf("own")).toMatchObject([{ code: "HTTP_401", message: "***? *** ***" }]);
    expect(stderr).not.toContain("hidden");
  });

  test("is repeated after Retry-After instead of the backoff", async () => {
    await queueOf("later", ["a"], { retry: { backoffMs: 3_600_000 } });
    const { url } = await serve(({ response }) =>
      response.writeHead(500, { "retry-after": 1 }).end(),
    );
    expect((await work(`later --url ${url} --max 2`).finished).stderr).toContain("attempt 2");
  });

  test("may get large headers, and loses an attempt to a malformed response", async () => {
    await queueOf("parsed", ["large", "malformed"], { retry: { attempts: 2, ...QUICK } });
    const { url } = await serve(({ text, response }) =>
      text === "large"
        ? response.writeHead(204, { link: "x".repeat(40_000) }).end()
        : response.socket.end("HTTP/1.1 200 OK\r\nno header\r\n\r\n"),
    );
    expect((await work(`parsed --url ${url} --max 3`).finished).stderr).toContain("1 done");
    expect(await deadOf("parsed")).toMatchObject([{ code: expect.stringMatching(/^HPE_/) }]);
  });

  /** Responds with a 2xx status, in the way that the job's value names. */
  const succeed = ({ text, response }: Push) => {
    if (text === "page") return response.end("\n<!DOCTYPE html><title>Log in</title>");
    if (text === "cut") return response.write(" ", () => response.destroy());
    if (text === "large") return response.write(Buffer.alloc(3_000_000));
    return text === "ok" ? response.end("ok") : Number(text);
  };

  test("is not completed by a web page or a response that is cut off", async () => {
    const values = ["ok", "204", "large", "page", "cut", "202"];
    await queueOf("doubts", values, { retry: { attempts: 1 } });
    const { stderr } = await work(`doubts --url ${(await serve(succeed)).url} --max 6`).finished;
    expect(stderr).toContain("4 done, 2 failed");
    expect(stderr).not.toContain("warning");
    expect(await deadOf("doubts")).toMatchObject([
      { code: "HTTP_200", message: expect.stringMatching(/--done-status 200: .*Log in/) },
      { code: "HTTP_200", message: expect.stringContaining("cut off") },
    ]);
  });

  test("succeeds only with the status of --done-status", async () => {
    await queueOf("strict", ["page", "cut", "202", "204"], { retry: { attempts: 1 } });
    const { url } = await serve(succeed);
    const { stderr } = await work(`strict --url ${url} --done-status 204 --max 4`).finished;
    expect(stderr).toContain("3 failed, 1 done");
    expect(await deadOf("strict")).toMatchObject([
      { code: "HTTP_200", message: expect.stringContaining("Log in") },
      { code: "HTTP_200" },
      { code: "HTTP_202" },
    ]);
  });

  test("ends at --timeout", async () => {
    await queueOf("slow", ["a"], { retry: { attempts: 1 } });
    const worker = work(`slow --url ${(await serve(() => {})).url} --timeout 1s`);
    await worker.says("failed with HANDLER_TIMED_OUT");
    await worker.stop();
    expect(await deadOf("slow")).toMatchObject([
      { message: "the endpoint did not respond within 1s" },
    ]);
  });

  test.runIf(canMakeCertificates("pushing jobs over TLS"))(
    "is sent only to a trusted certificate",
    async () => {
      await queueOf("tls", ["a"], { retry: { attempts: 1 } });
      const certificates = join(folder, "certificates");
      makeCertificates(certificates);
      const [cert, key] = [pemOf(certificates, "broker.crt"), pemOf(certificates, "broker.key")];
      const server = createTlsServer({ cert, key }, (request) => request.socket.destroy());
      await once(server.listen(0, "127.0.0.1"), "listening");
      cleanUps.push(() => server.close());
      const line = `tls --url https://127.0.0.1:${server.address().port} --max 1`;
      expect((await work(line).finished).stderr).toContain("1 given back");
      await work(line, SECRET, { NODE_EXTRA_CA_CERTS: join(certificates, "ca.crt") }).finished;
      expect(await deadOf("tls")).toMatchObject([{ code: "ECONNRESET" }]);
    },
  );

  test.runIf(canMakeCertificates("pushing jobs to mutual TLS"))(
    "costs no attempt if the endpoint demands a client certificate",
    async () => {
      await queueOf("mutual", ["a"], { retry: { attempts: 1 } });
      const certificates = join(folder, "mutual");
      makeCertificates(certificates);
      const [cert, key] = [pemOf(certificates, "broker.crt"), pemOf(certificates, "broker.key")];
      const server = createTlsServer({ cert, key, requestCert: true, minVersion: "TLSv1.3" });
      await once(server.listen(0, "127.0.0.1"), "listening");
      cleanUps.push(() => server.close());
      const line = `mutual --url https://127.0.0.1:${server.address().port} --max 1`;
      const trust = { NODE_EXTRA_CA_CERTS: join(certificates, "ca.crt") };
      const { stderr } = await work(line, SECRET, trust).finished;
      expect(stderr).toMatch(/given back after \w+CERTIFICATE_REQUIRED/);
      expect(await deadOf("mutual")).toEqual([]);
    },
  );

  test("is closed when its job is cancelled with abort", async () => {
    const queue = await queueOf("cancelled", ["a"]);
    const { url, pushes, received } = await serve(() => {});
    const worker = work(`cancelled --url ${url} --timeout 1h`);
    await received(1);
    await Promise.all([once(pushes[0]!.response, "close"), queue.cancel("0/0", { abort: true })]);
    expect((await worker.stop()).stderr).toContain("1 aborted");
  });

  test("finishes after SIGTERM, unless --drain is shorter", async () => {
    await queueOf("stopped", ["a", "b"]);
    const { url, pushes, received } = await serve(() => {});
    const patient = work(`stopped --url ${url} --timeout 1h`);
    await received(1);
    void patient.stop();
    // The second worker's drain outlasts the one second that commands get by default.
    const hasty = work(`stopped --url ${url} --timeout 1h --drain 2s`);
    await received(2);
    expect((await hasty.stop()).stderr).toContain("1 given back");
    pushes[0]?.response.end();
    expect(await patient.finished).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/1 done\n$/),
    });
  });

  test("gives its response to --result, and --done-status completes it whatever that is", async () => {
    const queue = await queueOf("results", ["bytes", "empty", "large", "cut", "page"], {
      keepResultsMs: 3_600_000,
    });
    const { url } = await serve(({ text, response }) => {
      if (text === "cut") return response.write("half", () => response.destroy());
      if (text === "large") return response.write(Buffer.alloc(3_000_000));
      if (text === "page") return response.end("<html>");
      return response.end(text === "bytes" ? Buffer.of(0, 255) : "");
    });
    const worker = work(`results --url ${url} --result --done-status 200 --max 5`);
    expect((await worker.finished).stderr).toContain("5 done");
    expect([...(await queue.result("0/0"))]).toEqual([0, 255]);
    expect(await queue.result("0/1")).toBeUndefined();
    await expect(queue.result("0/2")).rejects.toThrow("more than 1048576 bytes");
    await expect(queue.result("0/3")).rejects.toThrow("cut off");
  });
});

describe("NODE_USE_ENV_PROXY", () => {
  /** A name of this machine that the worker does not take for loopback. */
  const HOST = "app.localhost";
  const through = (host: string) => ({
    NODE_USE_ENV_PROXY: "1",
    http_proxy: `http://${host}`,
    https_proxy: `http://${host}`,
    no_proxy: "",
    NO_PROXY: "",
  });

  test("is followed, but does not apply to a loopback URL", async () => {
    await queueOf("via", ["a", "b"]);
    const [proxy, endpoint] = [await serve(() => 200), await serve(() => 200)];
    await work(`via --url ${endpoint.url} --max 1`, SECRET, through(proxy.host)).finished;
    expect([proxy.pushes.length, endpoint.pushes.length]).toEqual([0, 1]);

    const url = endpoint.url.replace("127.0.0.1", HOST);
    await work(`via --url ${url} --insecure --max 1`, SECRET, through(proxy.host)).finished;
    expect(proxy.pushes.map((push) => push.url)).toEqual([url]);
  });

  test.runIf(canMakeCertificates("pushing jobs through a tunnel"))(
    "counts a request as sent only once its tunnel is open",
    async () => {
      await queueOf("tunnel", ["a"], { retry: { attempts: 1 } });
      const certificates = join(folder, "tunnel");
      makeCertificates(certificates);
      const [cert, key] = [pemOf(certificates, "broker.crt"), pemOf(certificates, "broker.key")];
      const endpoint = createTlsServer({ cert, key }, (request) => request.socket.destroy());
      const steps = [
        (socket) => socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n"),
        () => {},
        (socket) =>
          socket.write("HTTP/1.1 200 OK\r\n\r\n", () => endpoint.emit("connection", socket)),
      ];
      const proxy = createServer().on("connect", (_, socket) => {
        cleanUps.push(() => socket.destroy());
        steps.shift()(socket.on("error", () => {}));
      });
      await once(proxy.listen(0, "127.0.0.1"), "listening");
      cleanUps.push(() => proxy.close());
      // The certificate is not for this name.
      const env = {
        ...through(`127.0.0.1:${proxy.address().port}`),
        NODE_TLS_REJECT_UNAUTHORIZED: "0",
      };
      const line = `tunnel --url https://${HOST} --timeout 1h`;
      const refused = await work(`${line} --max 1`, SECRET, env).finished;
      expect(refused.stderr).toContain("given back after ERR_PROXY_TUNNEL");

      const waiting = work(`${line} --drain 0s`, SECRET, env);
      await eventually("a silent proxy", () => steps.length === 1);
      expect((await waiting.stop()).stderr).toContain("given back after CLOSED");

      await work(`${line} --max 1`, SECRET, env).finished;
      expect(await deadOf("tunnel")).toMatchObject([{ code: "ECONNRESET" }]);
    },
  );

  test.each([
    { queue: "silent", response: "HTTP/1.1 200 OK\r\n\r\n" },
    { queue: "denied", response: "HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n" },
  ])("closes a $queue tunnel when its request ends", async ({ queue, response }) => {
    await queueOf(queue, ["a"]);
    let closedCount = 0;
    const proxy = createServer().on("connect", (_, socket) => {
      cleanUps.push(() => socket.destroy());
      const onClosed = () => closedCount++;
      socket.on("error", onClosed).on("end", onClosed).resume().write(response);
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    cleanUps.push(() => proxy.close());
    const env = through(`127.0.0.1:${proxy.address().port}`);
    const worker = work(`${queue} --url https://${HOST} --timeout 1s`, SECRET, env);
    await worker.says("given back after");
    await eventually("a closed tunnel", () => closedCount > 0);
    expect(await worker.stop()).toMatchObject({ code: 0 });
  });
});

// The queue does not exist, so no request is made even if a check is missing.
test.each([
  ["", SECRET, 2, "missing required argument 'command', or --url"],
  [" --url http://127.0.0.1 -- true", SECRET, 2, "not both"],
  [" --secret-file x -- true", SECRET, 2, "--secret-file needs --url"],
  [" --header-file x -- true", SECRET, 2, "--header-file needs --url"],
  [" --url http://127.0.0.1 --header-file hidden", SECRET, 1, "--header-file does not exist"],
  [" --done-status 204 -- true", SECRET, 2, "--done-status needs --url"],
  [" --url http://127.0.0.1 --done-status 302", SECRET, 2, "from 200 to 299"],
  [" --insecure -- true", SECRET, 2, "--insecure needs --url"],
  [" --url ftp://u:hidden@127.0.0.1", SECRET, 1, "begins with https://"],
  [" --url http://u:hidden@app.invalid/?hidden", SECRET, 1, "allow it with --insecure"],
  [" --url http://app.invalid --insecure", SECRET, 3, "QUEUE_NOT_FOUND"],
  [" --url https://127.0.0.1 --insecure", SECRET, 1, "NODE_EXTRA_CA_CERTS"],
  [" --url http://127.0.0.1", "", 1, "--url needs a secret"],
  [" --url http://127.0.0.1 --secret-file hidden", SECRET, 1, "does not exist"],
  [" --url http://127.0.0.1", `whsec_${"hidden!".repeat(8)}`, 1, "malformed secret"],
  [" --url http://127.0.0.1", "whsec_hiddenAA", 1, "at least 24 bytes"],
  [" --url http://127.0.0.1", `${SECRET} ${SECRET} ${SECRET}`, 1, "more than two"],
  [" --help", SECRET, 0, "STRATA_QUEUE_WORK_SECRET"],
])("queue work%s, case %#", async (flags, secret, code, reason) => {
  const result = await runStrata(`queue work missing${flags}`, environmentWith(secret));
  expect(result.stdout + result.stderr).toContain(reason);
  expect(result.stdout + result.stderr).not.toContain("hidden");
  expect(result.code).toBe(code);
});
