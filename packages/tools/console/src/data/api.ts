import { CodedError, decodeUtf8 } from "@stratalog/base";
import type { Contract, FetchResponse, Input } from "@stratalog/protocol";
import type { RegistryAnswer, SchemaQuery } from "@stratalog/schemas";
import { browserTimers } from "../browser/browser-time.ts";

type Methods = Contract["AccessService"] &
  Contract["AdminService"] &
  Contract["FetchService"] &
  Contract["GroupService"] &
  Contract["MetadataService"] &
  Contract["ProduceService"] &
  Contract["QueueService"] &
  Contract["StreamService"] &
  Contract["TransactionService"];

/** A message as JSON, where bytes are base64. */
export type ApiJson<T> = T extends Uint8Array ? string : { [Field in keyof T]: ApiJson<T[Field]> };

export type ApiRequest<Name extends keyof Methods> = ApiJson<Input<Methods[Name]["request"]>>;

/** The gateway writes the bytes in these responses as base64. */
type WithBytes = "read" | "list" | "describeQueue" | "getJobResult" | "listJobResults";
type ApiResponse<Name extends keyof Methods> = Name extends WithBytes
  ? ApiJson<Methods[Name]["response"]>
  : Methods[Name]["response"];

interface Routing {
  /** The broker to ask. Default: that of this page, which relays to the leader. */
  readonly broker?: number | undefined;
  readonly timeoutMs?: number;
}

export type ErrorJson = Pick<CodedError, "code" | "message" | "details">;
type Outcome = { readonly response: unknown } | { readonly error: ErrorJson };

/** The gateway's limit for one request. */
export const CALLS_PER_REQUEST = 100;
/** A broker that is frozen keeps its connections open. */
const SILENCE_MS = 30_000;
const NEWLINE = 0x0a;

/** What this page shows the gateway, and what it has learned of it. */
export const apiSession: {
  authorization: string | undefined;
  isReadOnly: boolean;
  /** Empty if the cluster has no name. */
  clusterName: string;
  onContact: (isReached: boolean) => void;
  /** Called when a broker refuses the login or misses a right. */
  onRefusal: () => void;
} = {
  authorization: undefined,
  isReadOnly: false,
  clusterName: "",
  onContact: () => {},
  onRefusal: () => {},
};

const queue: { readonly call: object; readonly answer: PromiseWithResolvers<unknown> }[] = [];

/** Calls a method of the gRPC contract. The calls of one step leave in one request. */
export function callApi<Name extends keyof Methods>(
  method: Name,
  request: ApiRequest<Name>,
  routing: Routing = {},
): Promise<ApiResponse<Name>> {
  const answer = Promise.withResolvers<unknown>();
  if (queue.length % CALLS_PER_REQUEST === 0) browserTimers.endOfStep(() => void flush());
  queue.push({ call: { method, request, ...routing }, answer });
  // The gateway has decoded the response with this method's codec.
  return answer.promise as Promise<ApiResponse<Name>>;
}

async function flush(): Promise<void> {
  const sent = queue.splice(0, CALLS_PER_REQUEST);
  try {
    const outcomes = await postCalls({ calls: sent.map(({ call }) => call) });
    for (const [index, outcome] of outcomes.entries()) {
      if ("error" in outcome) sent[index]?.answer.reject(errorFromJson(outcome.error));
      else sent[index]?.answer.resolve(outcome.response);
    }
  } catch (error) {
    for (const { answer } of sent) answer.reject(error);
  }
}

/** Has the broker make calls one by one, up to the first failure, even if this page closes. */
export async function callInOrder(calls: readonly object[]): Promise<void> {
  const last = (await postCalls({ calls, inOrder: true })).at(-1);
  if (last !== undefined && "error" in last) throw errorFromJson(last.error);
}

/** Makes a step of a login by password, which needs no token. */
export async function callLogInStep<Name extends "beginLogIn" | "finishLogIn">(
  method: Name,
  request: ApiRequest<Name>,
): Promise<Methods[Name]["response"]> {
  return JSON.parse(decodeUtf8(await post("log-in", { method, request })));
}

/** Stored batches of a partition, one after the other. */
export async function fetchStoredBatches(read: {
  topic: string;
  partition: number;
  offset: number;
  maxBytes: number;
}) {
  const bytes = await post("batches", read);
  const headEnd = bytes.indexOf(NEWLINE);
  const head: Pick<FetchResponse, "nextOffset"> = JSON.parse(
    decodeUtf8(bytes.subarray(0, headEnd)),
  );
  return { ...head, batches: bytes.subarray(headEnd + 1) };
}

/** What the schema registry answers, for a reader of this topic. */
export async function fetchSchema(topic: string, query: SchemaQuery): Promise<RegistryAnswer> {
  const isLatest = "version" in query && query.version === "latest";
  const bytes = await post("schemas", { topic, ...query, ...(isLatest && { version: undefined }) });
  const headEnd = bytes.indexOf(NEWLINE);
  const head: RegistryAnswer = JSON.parse(decodeUtf8(bytes.subarray(0, headEnd)));
  return "problem" in head ? head : { body: bytes.subarray(headEnd + 1) };
}

/** The results of the calls that succeed, for views that go on without a broker. */
export async function answered<T>(calls: readonly Promise<T>[]): Promise<readonly T[]> {
  const outcomes = await Promise.allSettled(calls);
  for (const outcome of outcomes) {
    if (outcome.status === "fulfilled") continue;
    // A broker that refuses or slows the viewer must not look as if it were down.
    const error = CodedError.from(outcome.reason);
    if (isRefusal(error) || error.code === "THROTTLED") throw error;
  }
  return outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : []));
}

function isRefusal({ code }: ErrorJson): boolean {
  return code === "AUTHENTICATION_FAILED" || code === "ACCESS_DENIED";
}

function noteRefusal(outcome: Outcome): void {
  if ("error" in outcome && isRefusal(outcome.error)) apiSession.onRefusal();
}

export function errorFromJson({ code, message, details }: ErrorJson): CodedError {
  return new CodedError(code, message, { details });
}

async function postCalls(body: object): Promise<readonly Outcome[]> {
  const answer: { outcomes: Outcome[]; readOnly: boolean } = JSON.parse(
    decodeUtf8(await post("calls", body)),
  );
  apiSession.isReadOnly = answer.readOnly;
  for (const outcome of answer.outcomes) noteRefusal(outcome);
  return answer.outcomes;
}

async function post(path: string, body: object): Promise<Uint8Array> {
  const { response, bytes } = await exchange(path, body).catch((cause: unknown) => {
    apiSession.onContact(false);
    throw new CodedError("REQUEST_TIMED_OUT", "the console's server is not responding", {
      cause,
      details: { isUnreached: true },
    });
  });
  const name = response.headers.get("stratalog-cluster");
  if (name !== null) apiSession.clusterName = decodeURIComponent(name);
  apiSession.onContact(true);
  if (response.ok) return bytes;
  const text = decodeUtf8(bytes);
  if (text.startsWith('{"error":{')) {
    const failure: { error: ErrorJson } = JSON.parse(text);
    noteRefusal(failure);
    throw errorFromJson(failure.error);
  }
  // A guard has answered, or a proxy.
  const code = response.status >= 500 ? "REQUEST_TIMED_OUT" : "INVALID_REQUEST";
  throw new CodedError(code, `status ${response.status}: ${text.slice(0, 200)}`);
}

async function exchange(path: string, body: object) {
  const { authorization } = apiSession;
  const response = await fetch(`api/v1/${path}`, {
    method: "POST",
    headers: {
      "content-type": "application/json",
      "stratalog-console": "1",
      ...(authorization !== undefined && { authorization }),
    },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(SILENCE_MS),
  });
  return { response, bytes: new Uint8Array(await response.arrayBuffer()) };
}
