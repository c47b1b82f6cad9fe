import { CallDeadline, type DeadlineOptions, USUAL_OBJECT_BYTES } from "../io/call-deadline.ts";
import { objectSizeBytes } from "../io/join-parts.ts";
import { checkObjectName, endOfForeignNames, isObjectName } from "../ports/object-names.ts";
import {
  type ByteRange,
  type ListedObject,
  type ListingOptions,
  LISTING_MAX,
  listingLimit,
  type ObjectStore,
} from "../ports/object-store.ts";
import type { S3Address } from "../ports/store-address.ts";
import type { WholeResponse } from "./http-exchange.ts";
import { S3Client, type S3Request } from "./s3-client.ts";
import {
  failureOfAnswer,
  failureOfEncryption,
  failureOfEndpoint,
  failureOfProtocol,
  failureOfVersions,
} from "./s3-failures.ts";
import { keysFrom } from "./s3-keys.ts";
import {
  errorWord,
  type ListingPage,
  parseListing,
  parseOldVersions,
  rootElement,
} from "./s3-xml.ts";

const ENCRYPTION_HEADER = "x-amz-server-side-encryption";
/** Ends a listing that a store continues for ever. */
const PAGES_MAX = 10_000;
const VERSIONING_PROBE = "versioning-probe";

/** The ports of an {@link S3ObjectStore}. */
export interface S3StoreOptions extends DeadlineOptions {
  /** The environment of the process, for keys from there. */
  readonly variables: Readonly<Record<string, string | undefined>>;
}

/** Objects under a prefix of a bucket. It computes MD5 and TLS on the thread that calls it. */
export class S3ObjectStore implements ObjectStore {
  readonly url: string;
  #address: S3Address;
  readonly #client: S3Client;
  readonly #deadline: CallDeadline;
  /** Whether an answer has shown a version. A bucket cannot turn versioning off again. */
  #hasVersions = false;

  constructor(address: S3Address, options: S3StoreOptions) {
    this.url = address.url;
    this.#address = address;
    this.#client = new S3Client(keysFrom(address.keys, options.variables));
    const advice = `check the store at ${address.endpoint} and the network to it`;
    this.#deadline = new CallDeadline(options, this.url, advice);
  }

  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    const { encryption, kmsKeyId } = this.#address;
    const headers = {
      ...(encryption && { [ENCRYPTION_HEADER]: encryption }),
      ...(kmsKeyId && { [`${ENCRYPTION_HEADER}-aws-kms-key-id`]: kmsKeyId }),
    };
    const request = { method: "PUT", key: this.#keyOf(name), headers, body: parts } as const;
    const answer = await this.#send(request, objectSizeBytes(parts), signal);
    if (!isSuccess(answer)) throw failureOfAnswer(this.#address, answer, { isUpload: true });
    // A web server that answers 200 to everything has stored nothing.
    if (answer.headers.etag === undefined) {
      throw failureOfProtocol(this.#address, "confirmed an upload without an ETag");
    }
    if (encryption !== undefined && answer.headers[ENCRYPTION_HEADER] === undefined) {
      throw failureOfEncryption(this.#address);
    }
  }

  async get(
    name: string,
    range?: ByteRange,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    // HTTP has no empty range.
    const last = range && range.start + Math.max(range.length, 1) - 1;
    const headers = range ? { range: `bytes=${range.start}-${last}` } : {};
    const request = { method: "GET", key: this.#keyOf(name), headers } as const;
    const answer = await this.#send(request, range?.length ?? USUAL_OBJECT_BYTES, signal);
    const { status, body } = answer;
    if (isNoSuchKey(answer)) return undefined;
    // An object may have any content, and only its ETag tells it from an error.
    const isWhole = status === 200 && (answer.headers.etag !== undefined || isSuccess(answer));
    // A store may ignore the range and send everything.
    if (isWhole) return range ? body.slice(range.start, range.start + range.length) : body;
    if (range && status === 416) return new Uint8Array(0);
    if (!range || status !== 206) throw failureOfAnswer(this.#address, answer);
    if (!hasRange(answer, range)) throw failureOfProtocol(this.#address, "sent another range");
    return range.length === 0 ? new Uint8Array(0) : body;
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    const answer = await this.#send({ method: "DELETE", key: this.#keyOf(name) }, 0, signal);
    if (answer.status === 204 || isSuccess(answer) || isNoSuchKey(answer)) return;
    throw failureOfAnswer(this.#address, answer);
  }

  async close(): Promise<void> {
    this.#client.close();
  }

  /**
   * A store may send a short page although more follows, so one listing can take several. Each has
   * its own deadline, because a bucket with versioning may first pass many deleted objects.
   */
  async list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<ListedObject[]> {
    if (options?.oldVersions === true) return await this.#listOldVersions(prefix, options, signal);
    const root = this.#address.prefix;
    const limit = listingLimit(options);
    const listed: ListedObject[] = [];
    const after = options?.after ?? "";
    let query = listingQuery(root, prefix, after);
    let pageSize = limit;
    for (let pageCount = 0; listed.length < limit; pageCount++) {
      if (pageCount === PAGES_MAX) throw failureOfProtocol(this.#address, "never ends a listing");
      const page = await this.#page({ ...query, "max-keys": `${pageSize}` }, signal);
      for (const object of page.objects) {
        const key = object.name;
        if (listed.length === limit) return listed;
        const name = key.slice(root.length);
        if (!key.startsWith(root) || !isObjectName(name)) continue;
        if (name > prefix && !name.startsWith(prefix)) return listed;
        // All names of the prefix lie before `after`. The request has still checked the bucket.
        if (after > prefix && !after.startsWith(prefix)) return listed;
        if (name < prefix || name <= (listed.at(-1)?.name ?? after)) {
          throw failureOfProtocol(this.#address, "lists objects out of order");
        }
        listed.push({ ...object, name });
      }
      if (!page.isTruncated) break;
      if (page.continuationToken === undefined) {
        throw failureOfProtocol(this.#address, "truncated a listing without a way to continue it");
      }
      // The bucket may have millions of other programs' objects, so pass them in large steps.
      const skipTo = endOfForeignNames(page.objects.at(-1)?.name.slice(root.length) ?? "");
      // The token replaces `start-after`. Some stores refuse a request that has both.
      query =
        skipTo?.startsWith(prefix) === true
          ? listingQuery(root, prefix, skipTo)
          : { prefix: query.prefix, "continuation-token": page.continuationToken };
      pageSize = LISTING_MAX;
    }
    return listed;
  }

  async #listOldVersions(prefix: string, options: ListingOptions, signal?: AbortSignal) {
    const { prefix: root } = this.#address;
    const { after = "" } = options;
    const listed: ListedObject[] = [];
    let markers: Readonly<Record<string, string>> = after ? { "key-marker": root + after } : {};
    for (let pageCount = 0; pageCount < PAGES_MAX; pageCount++) {
      const query = { versions: "", prefix: root + prefix, ...markers };
      const answer = await this.#send({ method: "GET", key: "", query }, 0, signal);
      const page = isSuccess(answer) ? parseOldVersions(answer.body) : undefined;
      if (page === undefined) return await this.#withoutVersionListing(answer, signal);
      for (const object of page.objects) {
        const [name, last] = [object.name.slice(root.length), listed.at(-1)?.name ?? after];
        if (!name.startsWith(prefix) || !isObjectName(name) || name === last) continue;
        if (name < last) throw failureOfProtocol(this.#address, "lists versions out of order");
        if (listed.push({ ...object, name }) === listingLimit(options)) return listed;
      }
      if (!page.isTruncated) return listed;
      if (page.markers === undefined) break;
      markers = page.markers;
    }
    throw failureOfProtocol(this.#address, "never ends a listing of versions");
  }

  /** A bucket without versioning needs no permission to list versions. A write shows which it is. */
  async #withoutVersionListing(answer: WholeResponse, signal?: AbortSignal): Promise<never[]> {
    if (answer.status === 501) return [];
    if (isSuccess(answer) && rootElement(answer.body) !== "ListBucketResult") {
      throw failureOfProtocol(this.#address, "sent an incomplete listing", "faulty");
    }
    if (!isSuccess(answer) && answer.status !== 403) throw failureOfAnswer(this.#address, answer);
    if (!this.#hasVersions) {
      await this.put(VERSIONING_PROBE, [], signal);
      await this.delete(VERSIONING_PROBE, signal);
    }
    if (this.#hasVersions) throw failureOfVersions(this.#address);
    return [];
  }

  async #page(query: ListingQuery, signal: AbortSignal | undefined): Promise<ListingPage> {
    const request = { method: "GET", key: "", query: { "list-type": "2", ...query } } as const;
    const answer = await this.#send(request, 0, signal);
    const page = isSuccess(answer) ? parseListing(answer.body) : undefined;
    if (page !== undefined) return page;
    if (isNoSuchKey(answer)) throw failureOfEndpoint(this.#address);
    if (!isSuccess(answer)) throw failureOfAnswer(this.#address, answer);
    throw answer.body.length === 0 || rootElement(answer.body) === "ListBucketResult"
      ? failureOfProtocol(this.#address, "sent an incomplete listing", "faulty")
      : failureOfProtocol(this.#address, "sent no listing");
  }

  async #send(request: S3Request, sizeBytes: number, signal?: AbortSignal): Promise<WholeResponse> {
    const address = this.#address;
    const answer = await this.#deadline.run(sizeBytes, signal, (ended) =>
      this.#client.send(address, request, ended),
    );
    const { "x-amz-version-id": version = "null", "x-amz-delete-marker": marker } = answer.headers;
    this.#hasVersions ||= version !== "null" || marker === "true";
    if (address.fallback === undefined || answer.status < 300) return answer;
    if (failureOfAnswer(address, answer).trouble !== "wrong-region") return answer;
    this.#address = { ...address, ...address.fallback, fallback: undefined };
    return await this.#send(request, sizeBytes, signal);
  }

  #keyOf(name: string): string {
    checkObjectName(name);
    return this.#address.prefix + name;
  }
}

type ListingQuery = Readonly<Record<string, string>> & { readonly prefix: string };

/** SeaweedFS heeds `start-after` only inside the prefix, and only if that ends in a slash. */
function listingQuery(root: string, prefix: string, after: string): ListingQuery {
  if (after === "" || !after.startsWith(prefix)) return { prefix: root + prefix };
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  return { prefix: root + folder, "start-after": root + after };
}

function isSuccess({ status, body }: WholeResponse): boolean {
  return status === 200 && rootElement(body) !== "Error";
}

/** Any other 404 is about the bucket, or comes from a server that is no store. */
function isNoSuchKey({ status, body }: WholeResponse): boolean {
  return status === 404 && errorWord(body, "Code") === "NoSuchKey";
}

/** Whether a partial answer has all of the range that lies inside the object. */
function hasRange({ headers, body }: WholeResponse, { start, length }: ByteRange): boolean {
  const [, first, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers["content-range"] ?? "") ?? [];
  const expectedBytes = Math.min(Math.max(length, 1), Number(total) - start);
  return Number(first) === start && body.length === expectedBytes;
}
