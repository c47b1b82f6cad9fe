/**
 * The handshake of a peer connection. The dialling side sends one block, and the accepting side
 * answers with one:
 *
 * | bytes | field                                            |
 * | ----- | ------------------------------------------------ |
 * | 4     | magic "STLP"                                     |
 * | 1     | block: 1, 2, 5, 6 hello (control, bulk, copy, tunnel); 3 welcome; 4 refusal |
 * | 2     | length of the text, big-endian                   |
 * | n     | JSON: a PeerHello; { client, hello } in block 6; { reason, hello } in block 4 |
 *
 * A PeerHello is { protocolVersion, clusterId?, brokerId, directoryId, incarnation, address?,
 * featureLevels?, registeredStarts?, firstEpoch?, earlierRuns?, rolledBack? }. Its address is
 * { host, port }, its featureLevels are { min, max }, its registeredStarts a list of { brokerId,
 * incarnation }, its earlierRuns one of { incarnation, lastBatch }, and rolledBack one of
 * incarnations. Unknown fields are ignored, so that a later release may add some. A known field of
 * another type or out of range makes the handshake malformed.
 */
import { brokerId, decodeUtf8Strict, encodeUtf8, type FeatureLevels } from "@stratalog/base";
import {
  type DirectoryRun,
  HELLO_RUNS_MAX,
  type Lane,
  type PeerAddress,
  type PeerHello,
  type RegisteredStart,
} from "../ports/peer-link.ts";

/** Bytes before the text. */
export const HANDSHAKE_HEADER_BYTES = 7;
/** Longest text of a handshake, in bytes. */
export const HANDSHAKE_TEXT_BYTES_MAX = 2048;

const MAGIC = [0x53, 0x54, 0x4c, 0x50] as const;
const HELLO: Readonly<Record<Lane, number>> = { control: 1, bulk: 2, copy: 5 };
const WELCOME = 3;
const REFUSAL = 4;
const RELAY = 6;
const BROKER_ID_MAX = 0xffff;
const PORT_MAX = 0xffff;
const NAME_LENGTH_MAX = 128;
/** A domain name or an IP address, without characters that would break a log line. */
const HOST = /^[^\s\p{C}]{1,253}$/u;
const REASON_LENGTH_MAX = 500;
/** Limit of `registeredStarts`, which has one item per controller voter. */
const STARTS_MAX = 9;

/** One block of the handshake. */
export type Handshake =
  | { readonly type: "hello"; readonly lane: Lane; readonly hello: PeerHello }
  | { readonly type: "relay"; readonly hello: PeerHello; readonly client: unknown }
  | { readonly type: "welcome"; readonly hello: PeerHello }
  | {
      readonly type: "refusal";
      readonly reason: string;
      /** The refusing side, so that the refused side can tell what does not match. */
      readonly hello?: PeerHello;
    };

/** The first bytes of a connection. `incomplete`: more bytes are needed. */
export type HandshakeDecoding =
  | { readonly kind: "incomplete" }
  | { readonly kind: "malformed"; readonly reason: string }
  | { readonly kind: "handshake"; readonly handshake: Handshake; readonly endPosition: number };

/** The refusal and the warning of brokers that disagree about TLS. Both sides give the same. */
export const TLS_MISMATCH =
  "one broker uses TLS on its peer port and the other does not: set listeners.peer.tls on all " +
  "brokers, or on none";

/** The type of the record that begins a TLS handshake (RFC 8446, section 5.1). */
const TLS_HANDSHAKE = 0x16;

/** What the first byte of a connection says about the side that has dialled. */
export function protocolOf(firstByte: number | undefined): "plain" | "tls" | "unknown" {
  if (firstByte === MAGIC[0]) return "plain";
  return firstByte === TLS_HANDSHAKE ? "tls" : "unknown";
}

export function encodeHandshake(handshake: Handshake): Uint8Array {
  const text = encodeUtf8(JSON.stringify(jsonOf(handshake)));
  const bytes = new Uint8Array(HANDSHAKE_HEADER_BYTES + text.length);
  bytes.set(MAGIC);
  bytes[4] = blockNumber(handshake);
  bytes[5] = text.length >> 8;
  bytes[6] = text.length & 0xff;
  bytes.set(text, HANDSHAKE_HEADER_BYTES);
  return bytes;
}

function jsonOf(handshake: Handshake): unknown {
  const { hello } = handshake;
  if (handshake.type === "relay") return { client: handshake.client, hello };
  if (handshake.type !== "refusal") return hello;
  return { reason: handshake.reason.slice(0, REASON_LENGTH_MAX), hello };
}

function blockNumber(handshake: Handshake): number {
  if (handshake.type === "relay") return RELAY;
  if (handshake.type === "welcome") return WELCOME;
  if (handshake.type === "refusal") return REFUSAL;
  return HELLO[handshake.lane];
}

/**
 * Reads a handshake block from the start of `bytes`. Detects a foreign protocol from the first byte
 * on.
 */
export function decodeHandshake(bytes: Uint8Array): HandshakeDecoding {
  if (protocolOf(bytes[0]) === "tls") return malformed(TLS_MISMATCH);
  for (const [position, expected] of MAGIC.entries()) {
    if (position >= bytes.length) return { kind: "incomplete" };
    if (bytes[position] !== expected) return malformed("not a Stratalog peer");
  }
  const block = bytes[4];
  const high = bytes[5];
  const low = bytes[6];
  if (block === undefined || high === undefined || low === undefined) return { kind: "incomplete" };
  const length = high * 256 + low;
  if (length > HANDSHAKE_TEXT_BYTES_MAX) return malformed(`handshake of ${length} bytes`);
  const endPosition = HANDSHAKE_HEADER_BYTES + length;
  if (bytes.length < endPosition) return { kind: "incomplete" };
  const text = decodeUtf8Strict(bytes.subarray(HANDSHAKE_HEADER_BYTES, endPosition));
  const handshake = text === undefined ? undefined : parseHandshake(block, text);
  if (handshake === undefined) return malformed("handshake does not parse");
  return { kind: "handshake", handshake, endPosition };
}

function malformed(reason: string): HandshakeDecoding {
  return { kind: "malformed", reason };
}

function parseHandshake(block: number, text: string): Handshake | undefined {
  const json = parseObject(text);
  if (json === undefined) return undefined;
  if (block === REFUSAL) {
    const { reason, hello } = json;
    if (typeof reason !== "string") return undefined;
    const refusing = isObject(hello) ? parseHello(hello) : undefined;
    return { type: "refusal", reason, ...(refusing !== undefined && { hello: refusing }) };
  }
  if (block === RELAY) {
    const hello = isObject(json["hello"]) ? parseHello(json["hello"]) : undefined;
    return hello && { type: "relay", hello, client: json["client"] };
  }
  const hello = parseHello(json);
  if (hello === undefined) return undefined;
  if (block === WELCOME) return { type: "welcome", hello };
  if (block === HELLO.control) return { type: "hello", lane: "control", hello };
  if (block === HELLO.bulk) return { type: "hello", lane: "bulk", hello };
  if (block === HELLO.copy) return { type: "hello", lane: "copy", hello };
  return undefined;
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const json: unknown = JSON.parse(text);
    return isObject(json) ? json : undefined;
  } catch {
    // JSON.parse has one failure: the text is not JSON, which the caller reports as malformed.
    return undefined;
  }
}

function parseHello(json: Readonly<Record<string, unknown>>): PeerHello | undefined {
  const { protocolVersion, clusterId, brokerId: id, directoryId, incarnation } = json;
  const { address, featureLevels, registeredStarts, firstEpoch, earlierRuns, rolledBack } = json;
  if (typeof protocolVersion !== "number" || !Number.isInteger(protocolVersion)) return undefined;
  if (!isBrokerId(id)) return undefined;
  if (!isName(directoryId) || !isName(incarnation)) return undefined;
  if (clusterId !== undefined && !isName(clusterId)) return undefined;
  const hello = { protocolVersion, clusterId, brokerId: brokerId(id), directoryId, incarnation };
  const parsedAddress = address === undefined ? undefined : parseAddress(address);
  if (address !== undefined && parsedAddress === undefined) return undefined;
  const levels = featureLevels === undefined ? undefined : parseFeatureLevels(featureLevels);
  if (featureLevels !== undefined && levels === undefined) return undefined;
  const starts = registeredStarts === undefined ? undefined : parseStarts(registeredStarts);
  if (registeredStarts !== undefined && starts === undefined) return undefined;
  if (firstEpoch !== undefined && !isPositive(firstEpoch)) return undefined;
  if (earlierRuns !== undefined && !isShortList(earlierRuns, isRun)) return undefined;
  if (rolledBack !== undefined && !isShortList(rolledBack, isName)) return undefined;
  return {
    ...hello,
    ...(earlierRuns !== undefined && { earlierRuns }),
    ...(rolledBack !== undefined && { rolledBack }),
    ...(firstEpoch !== undefined && { firstEpoch }),
    ...(parsedAddress !== undefined && { address: parsedAddress }),
    ...(levels !== undefined && { featureLevels: levels }),
    ...(starts !== undefined && { registeredStarts: starts }),
  };
}

function parseAddress(json: unknown): PeerAddress | undefined {
  if (!isObject(json)) return undefined;
  const { host, port } = json;
  if (typeof host !== "string" || !HOST.test(host)) return undefined;
  if (typeof port !== "number" || !Number.isInteger(port)) return undefined;
  return port >= 1 && port <= PORT_MAX ? { host, port } : undefined;
}

function parseFeatureLevels(json: unknown): FeatureLevels | undefined {
  if (!isObject(json)) return undefined;
  const { min, max } = json;
  if (!isPositive(min) || !isPositive(max)) return undefined;
  return min <= max ? { min, max } : undefined;
}

function parseStarts(json: unknown): readonly RegisteredStart[] | undefined {
  if (!Array.isArray(json) || json.length > STARTS_MAX) return undefined;
  const starts = json.flatMap((each: unknown): readonly RegisteredStart[] => {
    if (!isObject(each) || !isBrokerId(each["brokerId"]) || !isName(each["incarnation"])) return [];
    return [{ brokerId: brokerId(each["brokerId"]), incarnation: each["incarnation"] }];
  });
  return starts.length === json.length ? starts : undefined;
}

function isShortList<T>(json: unknown, isItem: (item: unknown) => item is T): json is readonly T[] {
  return Array.isArray(json) && json.length <= HELLO_RUNS_MAX && json.every(isItem);
}

function isRun(json: unknown): json is DirectoryRun {
  return isObject(json) && isName(json["incarnation"]) && isPositive(json["lastBatch"]);
}

function isBrokerId(value: unknown): value is number {
  return (
    typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= BROKER_ID_MAX
  );
}

function isPositive(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 1;
}

/** Names the keys as unknown; each is checked where it is read. */
function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value.length > 0 && value.length <= NAME_LENGTH_MAX;
}
