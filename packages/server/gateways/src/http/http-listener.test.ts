import { once } from "node:events";
import { text } from "node:stream/consumers";
import { connect } from "node:net";
import { backgroundTimers, type LogFields, silentLogger } from "@stratalog/base";
import { DEADLINES, ManualTime } from "@stratalog/base/testing";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import {
  HEADER_BYTES_MAX,
  HttpListener,
  type Pages,
  plain,
  refused,
  type Site,
} from "./http-listener.ts";

const stops: (() => Promise<void>)[] = [];
const lines: LogFields[] = [];
const logger = { ...silentLogger, warn: (fields: LogFields) => lines.push(fields) };

afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
  lines.length = 0;
});

async function serve(
  pages: Pages,
  {
    port = 0,
    ...bounds
  }: {
    readonly port?: number;
    readonly requestMs?: number;
    readonly site?: Site;
    readonly connectionsMax?: number;
  } = {},
): Promise<string> {
  const options = {
    host: "127.0.0.1",
    port,
    pages,
    logger,
    requestMs: DEADLINES.testMs,
    ...bounds,
  };
  const listener = new HttpListener(options);
  stops.push(() => listener.stop());
  return `http://127.0.0.1:${await listener.start()}`;
}

/** Sends bytes and gives what comes back until the connection closes. */
function raw(url: string, bytes: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(Number(new URL(url).port), "127.0.0.1");
    let received = "";
    socket.on("data", (chunk) => {
      received += chunk.toString("latin1");
    });
    socket.on("error", () => {});
    socket.on("close", () => resolve(received));
    socket.end(bytes);
  });
}

describe("HttpListener", () => {
  const pages: Pages = {
    "/": () => ({ status: 200, contentType: "text/plain", body: "hello" }),
    "/readyz": () => {
      throw new TypeError("secret");
    },
  };

  it("serves GET and HEAD of its pages and nothing else", async () => {
    const url = await serve(pages);
    expect(await (await fetch(url)).text()).toBe("hello");
    const head = await fetch(url, { method: "HEAD" });
    expect([head.status, await head.text()]).toEqual([200, ""]);
    expect((await fetch(url, { method: "POST", body: "x".repeat(100_000) })).status).toBe(405);
    expect((await fetch(`${url}/../etc/passwd`)).status).toBe(404);
    expect((await fetch(`${url}/__proto__`)).status).toBe(404);
    const broken = await fetch(`${url}/readyz`);
    expect([broken.status, await broken.text()]).toEqual([500, "internal error\n"]);
  });

  it("answers a malformed request with 400, unless an answer has begun", async () => {
    const site: Site = {
      answer: (_path, _request, response) => new Promise(() => response.write("begun")),
    };
    const url = await serve(pages, { site });
    const malformed = "GET /?name=müller HTTP/1.1\r\nhost: a\r\n\r\n";
    expect(await raw(url, malformed)).toMatch(/^HTTP\/1.1 400 .*percent-encode/s);
    const socket = connect(Number(new URL(url).port), "127.0.0.1");
    socket.write("GET /long HTTP/1.1\r\nhost: a\r\n\r\n");
    await once(socket, "readable");
    socket.write(malformed);
    expect(await text(socket)).toMatch(/^HTTP\/1.1 200 .*begun\r\n$/s);
  });

  it("closes the connection that has been idle longest to make room, and no busy one", async () => {
    const site: Site = { answer: () => new Promise(() => {}) };
    const url = await serve(pages, { connectionsMax: 3, site });
    const request = (path: string) => {
      const socket = connect(Number(new URL(url).port), "127.0.0.1");
      socket.write(`GET ${path} HTTP/1.1\r\nhost: a\r\n\r\n`);
      return socket;
    };
    const busy = request("/never").resume();
    const older = request("/");
    const [answer] = await once(older, "data");
    // A load balancer keeps its connections for 60 s.
    expect(Number(/timeout=(\d+)/.exec(String(answer))?.[1])).toBeGreaterThan(60);
    const newer = request("/");
    await once(newer, "data");
    const closing = once(older, "close");
    expect((await fetch(url)).status).toBe(200);
    await closing;
    expect([busy.closed, newer.closed, lines]).toEqual([false, false, []]);
  });

  it("closes a connection that sends too many requests ahead, and frees their room", async () => {
    let count = 0;
    const site: Site = { answer: () => new Promise(() => count++) };
    const url = await serve(pages, { site });
    const socket = connect(Number(new URL(url).port), "127.0.0.1").on("error", () => {});
    socket.resume().write("GET /never HTTP/1.1\r\nhost: a\r\n\r\n".repeat(5_000));
    await new Promise((resolve) => socket.once("close", resolve));
    expect(count).toBeLessThan(2_100);
    await fetch(url);
    const few = connect(Number(new URL(url).port), "127.0.0.1");
    const head = "GET / HTTP/1.1\r\nhost: a\r\n";
    few.write(`${`${head}\r\n`.repeat(9)}${head}connection: close\r\n\r\n`);
    expect((await text(few)).match(/hello/g)).toHaveLength(10);
  });

  it("closes connections that speak no HTTP, with a line", async () => {
    const url = await serve(pages);
    expect(await raw(url, "\x16\x03\x01 nonsense\r\n\r\n")).toMatch(/^HTTP\/1.1 400 /);
    expect(lines).toMatchObject([{ address: "127.0.0.1", reason: expect.stringContaining("TLS") }]);
    expect((await fetch(url)).status).toBe(200);
  });

  it("takes headers of HEADER_BYTES_MAX and none of more", async () => {
    const url = await serve(pages);
    const request = (bytes: number): string => {
      const around = "GET / HTTP/1.1\r\nhost: a\r\nconnection: close\r\nx: \r\n\r\n";
      return around.replace("x: ", `x: ${"y".repeat(bytes - around.length)}`);
    };
    // Node counts a little less than the bytes of the headers.
    expect(await raw(url, request(HEADER_BYTES_MAX))).toContain("200 OK");
    for (const bytes of [HEADER_BYTES_MAX + 100, 20 * HEADER_BYTES_MAX]) {
      expect(await raw(url, request(bytes))).toMatch(/^HTTP\/1.1 431 .*delete the cookies/s);
    }
    expect(lines).toMatchObject([{ reason: expect.stringContaining("more than 32768 bytes") }]);
  });

  it("names the setting when it has all its connections", async () => {
    const url = await serve(pages, { connectionsMax: 1 });
    await once(connect(Number(new URL(url).port), "127.0.0.1").resume(), "connect");
    expect(await raw(url, "")).toBe("");
    expect(lines).toMatchObject([
      { address: "127.0.0.1", reason: expect.stringContaining("http.max.connections") },
    ]);
  });

  it("logs what its site refuses", async () => {
    const url = await serve(pages, { site: { answer: async () => refused(421, "not here") } });
    expect((await fetch(`${url}/console.js`)).status).toBe(421);
    expect(lines).toMatchObject([{ address: "127.0.0.1", reason: "not here" }]);
  });

  it("gives a request its time to come, and no more", async () => {
    const url = await serve(pages, { requestMs: 400 });
    for (const begun of ["", "GET / HTTP/1.1\r\nhost:"]) {
      const startMs = performance.now();
      const socket = connect(Number(new URL(url).port), "127.0.0.1").resume();
      socket.on("error", () => {});
      socket.write(begun);
      await new Promise((resolve) => socket.once("close", resolve));
      expect(performance.now() - startMs).toBeGreaterThan(350);
    }
  });

  it("gives more time to the body of the console's calls alone, and not for ever", async () => {
    const site: Site = { answer: async (_path, request) => plain(200, await text(request)) };
    // Node's own timer ends the first period, and this clock ends the additional time.
    const time = new ManualTime();
    const after = backgroundTimers.after.bind(backgroundTimers);
    backgroundTimers.after = (delayMs, task) => time.after(delayMs, task);
    onTestFinished(() => void (backgroundTimers.after = after));
    const url = await serve(pages, { requestMs: 2_000, site });
    const begin = (path: string) => {
      const socket = connect(Number(new URL(url).port), "127.0.0.1");
      socket.write(
        `POST ${path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\ncontent-length: 4\r\n\r\nsl`,
      );
      return socket;
    };
    const [slow, stuck] = [begin("/api/v1/calls"), begin("/api/v1/calls")];
    await once(stuck, "connect");
    expect(await text(begin("/api/v1/log-in"))).toMatch(/^HTTP\/1.1 408 /);
    slow.write("ow");
    expect(await text(slow)).toContain("slow");
    time.advance(10_000);
    expect(await text(stuck)).toBe("");
  });

  it("says that a port is taken", async () => {
    const url = await serve(pages);
    const second = serve(pages, { port: Number(new URL(url).port) });
    await expect(second).rejects.toMatchObject({ code: "ADDRESS_IN_USE" });
  });
});
