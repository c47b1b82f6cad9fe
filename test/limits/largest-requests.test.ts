// A broker process with the heap of a container of 1 GiB, and the largest requests of every kind.
import { deflateSync, gzipSync } from "node:zlib";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { methodAt, SMALL_REQUEST_BYTES } from "@stratalog/protocol";
import { REQUEST_ELEMENTS_MAX } from "@stratalog/protocol/testing";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { grants, PASSWORD } from "../kit/clusters/enforced-cluster.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { endOf, RawConnection } from "../kit/clusters/raw-connection.ts";
import { runsLong } from "../kit/long-tests.ts";
import { NAME, REQUEST_LISTS } from "./request-lists.ts";

const MESSAGE_BYTES = 16 * 1024 * 1024;
const PRODUCE = "/stratalog.v1.ProduceService/Produce";
const TOO_MANY = {
  code: "INVALID_REQUEST",
  message: expect.stringContaining(`at most ${REQUEST_ELEMENTS_MAX} elements`),
};
const NO_LOG_IN = { code: "AUTHENTICATION_FAILED" };
const COMPRESSORS = { gzip: gzipSync, deflate: deflateSync };

const decodesAll = runsLong(
  "every list at the bound on elements, and with 16 MiB",
  "it takes a minute",
);
const HEADERS = REQUEST_LISTS.find(({ title }) => title === "Produce.records.headers")!;

let cluster: ProcessCluster;
let root: Stratalog;
let logIn: { authorization: string };

beforeAll(async () => {
  cluster = await ProcessCluster.create({ brokers: 1 });
  cluster.broker(1).optimize();
  vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=512");
  await cluster.startAll().finally(() => vi.unstubAllEnvs());
  const options = { brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs };
  await using first = connect(options);
  await first.access().init({ name: "adm", password: PASSWORD });
  root = connect({ ...options, auth: { user: "adm", password: PASSWORD } });
  await root.access().setMode("enforce");
  logIn = { authorization: `Bearer ${(await root.access().createToken()).token}` };
  const config = { "max.message.bytes": "8000000" };
  await root.admin().createTopic({ name: NAME, partitions: 1, config });
  await root.admin().createQueue({ name: NAME });
  await root.producer().send({ topic: NAME, value: "first" });
});
afterEach(async () => {
  expect(await send(PRODUCE, produceOf([{}]), logIn)).toBe("OK");
});
afterAll(async () => {
  await root?.close();
  await cluster[Symbol.asyncDispose]();
});

const produceOf = (records) => methodAt(PRODUCE).requestSerialize({ topic: NAME, records });

/** Resolves with "OK", the broker's error, or gRPC's status. */
async function send(path: string, request: Buffer, headers = {}) {
  const compress = COMPRESSORS[headers["grpc-encoding"]];
  const body = compress?.(request) ?? request;
  const prefix = Buffer.of(compress ? 1 : 0, 0, 0, 0, 0);
  prefix.writeUInt32BE(body.length, 1);
  // With its default of 10 MB, Node would refuse an answer that comes while the request is unsent.
  const { session } = new RawConnection(cluster.broker(1).plan.clientPort, {
    maxSessionMemory: 100,
  });
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request({ ...head, ...headers }).on("error", () => {});
  stream.write(prefix);
  const { status, error } = await endOf(stream.end(body));
  return status === 0 ? "OK" : (error ?? status);
}

async function expectRefused(path: string, request: Buffer): Promise<void> {
  expect(await send(path, request)).toMatchObject(NO_LOG_IN);
  expect(await send(path, request, logIn)).toMatchObject(TOO_MANY);
}

it.each(REQUEST_LISTS)("refuses $title just above the bound on elements", ({ path, fill }) =>
  expectRefused(path, fill("empty", MESSAGE_BYTES, REQUEST_ELEMENTS_MAX + 1_000)),
);

it.each(decodesAll ? REQUEST_LISTS : [HEADERS])(
  "refuses 16 MiB of $title before it decodes them",
  ({ path, fill }) => expectRefused(path, fill("empty", MESSAGE_BYTES)),
);

it.each(decodesAll ? REQUEST_LISTS : [HEADERS])(
  "answers $title at the bound on elements",
  async ({ path, fill }) => {
    const answer = await send(path, fill("full", MESSAGE_BYTES, REQUEST_ELEMENTS_MAX), logIn);
    expect(answer).not.toBeTypeOf("number");
    expect(JSON.stringify(answer)).not.toMatch(/elements|not protobuf|INTERNAL/);
  },
);

it("stores the largest Produce, and throttles those for which its heap is too small", async () => {
  const headers = Array.from({ length: 64 }, () => ({ key: "k", value: Buffer.of(1) }));
  const request = produceOf(Array.from({ length: 10_000 }, () => ({ headers })));
  const answers = await Promise.all(Array.from({ length: 6 }, () => send(PRODUCE, request, logIn)));
  expect(new Set(answers.filter(({ code }) => code !== "THROTTLED"))).toEqual(new Set(["OK"]));
});

it.each(["gzip", "deflate"])("applies the bounds after decompressing %s", async (name) => {
  const stranger = { "grpc-encoding": name };
  const user = { ...stranger, ...logIn };
  expect(await send(PRODUCE, HEADERS.fill("empty", MESSAGE_BYTES), user)).toMatchObject(TOO_MANY);
  expect(await send(PRODUCE, produceOf([{ value: Buffer.alloc(1e6) }]), user)).toBe("OK");
  // Only a user learns that this is too large, because only a user's request is decompressed.
  const tooLarge = Buffer.alloc(2 * MESSAGE_BYTES);
  expect(await send(PRODUCE, tooLarge, user)).toBe(8);
  expect(await send(PRODUCE, tooLarge, stranger)).toMatchObject(NO_LOG_IN);
  expect(await send("/grpc.health.v1.Health/Check", Buffer.alloc(0), stranger)).toBe("OK");
});

it.each([
  "/stratalog.v1.AccessService/BeginLogIn",
  "/stratalog.v1.CallService/Calls",
  "/grpc.health.v1.Health/Check",
  "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
])("takes only small requests where it needs no login: %s", async (path) => {
  const tooLarge = { message: expect.stringContaining(`at most ${SMALL_REQUEST_BYTES} bytes`) };
  for (const headers of [{}, { "grpc-encoding": "gzip" }]) {
    expect(await send(path, Buffer.alloc(SMALL_REQUEST_BYTES), headers)).not.toMatchObject(
      tooLarge,
    );
    expect(await send(path, Buffer.alloc(SMALL_REQUEST_BYTES + 1), headers)).toMatchObject(
      tooLarge,
    );
  }
});

it("takes a large request without a login where anonymous clients have permissions", async () => {
  await root.access().grant("anonymous", grants(`write topic ${NAME}`));
  onTestFinished(() => root.access().revoke("anonymous", "all"));
  expect(await send(PRODUCE, produceOf([{ value: Buffer.alloc(5e6) }]))).toBe("OK");
  expect(await send(PRODUCE, HEADERS.fill("empty", MESSAGE_BYTES))).toMatchObject(TOO_MANY);
});
