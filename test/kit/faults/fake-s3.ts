// An S3 server in memory that fails on request. It needs only Node, and checks no signature.
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

/** The transient failures of S3. With the last two, the request still takes effect. */
export const S3_FAULTS = ["500", "503", "timeout", "error in 200", "dropped", "cut body"] as const;
export type S3Fault = (typeof S3_FAULTS)[number];

interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer | string;
}

const ETAG = { etag: '"1"' };
const ERROR_OF_FAULT: Partial<Record<S3Fault, Answer>> = {
  "500": errorAnswer(500, "InternalError"),
  "503": errorAnswer(503, "SlowDown"),
  timeout: errorAnswer(400, "RequestTimeout"),
  "error in 200": errorAnswer(200, "InternalError"),
};

/** One bucket on a free loopback port. It runs on the test's event loop, so do not block that. */
export class FakeS3 implements AsyncDisposable {
  /** By whole key, including the prefix. */
  readonly objects = new Map<string, Buffer>();
  /** Uploads without these headers are refused, as by a bucket policy. Responses repeat them. */
  requiredHeaders: Readonly<Record<string, string>> = {};
  requestCount = 0;
  failureCount = 0;
  readonly #directory: string;
  readonly #server = createServer((request, response) => {
    buffer(request).then(
      (body) => this.#respond(request, body, response),
      () => response.destroy(),
    );
  });
  #period = Infinity;
  #faults: readonly S3Fault[] = S3_FAULTS;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async start(): Promise<FakeS3> {
    const s3 = new FakeS3(await mkdtemp(join(tmpdir(), "stratalog-fake-s3-")));
    await writeFile(s3.keysFile, "AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=test\n");
    await once(s3.#server.listen(0, "127.0.0.1"), "listening");
    return s3;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get keysFile(): string {
    return join(this.#directory, "keys");
  }

  /** The settings of a broker that archives under `prefix`. */
  settings(prefix = "archive"): Record<string, string> {
    return {
      "remote.storage.url": `s3://stratalog/${prefix}`,
      "remote.storage.endpoint": this.endpoint,
      "remote.storage.keys.file": this.keysFile,
    };
  }

  /** The same as options of `strata cluster restore` and `recover`. */
  flags(prefix = "archive"): string[] {
    const url = `s3://stratalog/${prefix}`;
    return ["--from", url, "--endpoint", this.endpoint, "--keys-file", this.keysFile];
  }

  /** Fails one request in `count`, with each of the faults in turn. `Infinity` ends the failures. */
  failOneIn(count: number, faults: readonly S3Fault[] = S3_FAULTS): void {
    this.#period = count;
    this.#faults = faults;
  }

  async stop(): Promise<void> {
    this.#server.close().closeAllConnections();
    await rm(this.#directory, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #respond(request: IncomingMessage, upload: Buffer, response: ServerResponse): void {
    const fails = ++this.requestCount % this.#period === 0;
    const fault = fails ? this.#faults[this.failureCount++ % this.#faults.length] : undefined;
    const answer = (fault && ERROR_OF_FAULT[fault]) ?? this.#perform(request, upload);
    const body = Buffer.from(answer.body ?? "");
    response.writeHead(answer.status, { ...answer.headers, "content-length": body.length });
    if (fault !== "dropped" && fault !== "cut body") response.end(body);
    else if (fault === "dropped" || body.length === 0) response.destroy();
    else response.write(body.subarray(0, -1), () => response.destroy());
  }

  #perform({ method, url = "", headers }: IncomingMessage, upload: Buffer): Answer {
    const { pathname, searchParams } = new URL(url, "http://127.0.0.1");
    const key = pathname.split("/").slice(2).join("/");
    if (method === "GET")
      return key === "" ? this.#list(searchParams) : this.#get(key, headers.range);
    if (method === "DELETE") {
      this.objects.delete(key);
      return { status: 204 };
    }
    if (Object.entries(this.requiredHeaders).some(([name, value]) => headers[name] !== value)) {
      return errorAnswer(403, "AccessDenied");
    }
    this.objects.set(key, upload);
    return { status: 200, headers: { ...ETAG, ...this.requiredHeaders } };
  }

  #get(key: string, range: string | undefined): Answer {
    const object = this.objects.get(key);
    if (object === undefined) return errorAnswer(404, "NoSuchKey");
    if (range === undefined) return { status: 200, headers: ETAG, body: object };
    const [first = 0, last = 0] = range.slice("bytes=".length).split("-").map(Number);
    const body = object.subarray(first, last + 1);
    if (body.length === 0) return errorAnswer(416, "InvalidRange");
    const sent = `bytes ${first}-${first + body.length - 1}/${object.length}`;
    return { status: 206, headers: { ...ETAG, "content-range": sent }, body };
  }

  #list(query: URLSearchParams): Answer {
    const prefix = query.get("prefix") ?? "";
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && key > after);
    const page = keys.toSorted().slice(0, Number(query.get("max-keys") ?? 1000));
    const isTruncated = page.length < keys.length;
    const elements = [
      textElement("IsTruncated", isTruncated),
      isTruncated ? textElement("NextContinuationToken", page.at(-1)) : "",
      ...page.map((key) => {
        const size = textElement("Size", this.objects.get(key)?.length);
        return `<Contents>${textElement("Key", key)}${size}</Contents>`;
      }),
    ];
    return { status: 200, body: `<ListBucketResult>${elements.join("")}</ListBucketResult>` };
  }
}

function errorAnswer(status: number, code: string): Answer {
  return { status, body: `<?xml version="1.0"?>\n<Error>${textElement("Code", code)}</Error>` };
}

function textElement(name: string, value: unknown): string {
  return `<${name}>${String(value).replaceAll(/[&<]/g, (mark) => `&#${mark.charCodeAt(0)};`)}</${name}>`;
}
