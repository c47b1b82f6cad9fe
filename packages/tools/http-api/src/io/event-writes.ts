import { decodeUtf8Strict, present, walkJson } from "@stratalog/base";
import type { AppendOptions, AppendResult } from "@stratalog/client";
import type { AnswerBody } from "../core/answers.ts";
import { parseRevision, revisionText } from "../core/positions.ts";
import { badRequest } from "../core/problem.ts";
import { readChange, readLines, readValue, type RouteCall } from "./route-call.ts";

const JSON_NULL = /^\s*null\s*$/;

type Condition = Pick<AppendOptions<unknown>, "expected" | "expectedOrigin">;
/** An append or a deletion. */
type EntityWrite = (condition: Condition) => Promise<AppendResult>;

/** Appends the body to an entity as one event. */
export async function appendEvent(call: RouteCall<"appendEvent">): Promise<string> {
  const { value, ...options } = await readValue(call);
  return await append(call, [value], options);
}

/** Appends each line of the body to an entity, all or none. */
export async function appendEvents(call: RouteCall<"appendEvents">): Promise<string> {
  const { id, lines } = await readLines("event", call);
  const headersOf = new Map(lines.map((line) => [present(line.value, "an event"), line.headers]));
  const headers = (event: Uint8Array) => present(headersOf.get(event), "the event's headers");
  return await append(call, [...headersOf.keys()], { headers, ...(id && { id }) });
}

/** Deletes an entity by appending a tombstone. */
export async function deleteEntity(call: RouteCall<"deleteEntity">): Promise<string> {
  const { topic, key, expected } = call.parameters;
  const options = await readChange(call);
  const stream = call.client.stream(topic);
  return await writeEntity(expected, (condition) =>
    stream.delete(key, { ...options, ...condition }),
  );
}

async function append(
  { client, parameters }: RouteCall<"appendEvent"> | RouteCall<"appendEvents">,
  events: readonly Uint8Array[],
  options: AppendOptions<Uint8Array>,
): Promise<string> {
  const { topic, key, expected, raw } = parameters;
  if (raw !== "true") refuseUnreadable(events);
  const stream = client.stream(topic);
  return await writeEntity(expected, (condition) =>
    stream.append(key, events, { ...options, ...condition }),
  );
}

async function writeEntity(expected: string | undefined, write: EntityWrite): Promise<string> {
  const result = await write(conditionOf(expected ?? "any"));
  const { topic, partition, offset, origin, duplicate } = result as Required<AppendResult>;
  const revision = revisionText(result.revision, origin);
  const answer = { revision, duplicate, topic, partition, offset: String(offset), origin };
  return JSON.stringify(answer satisfies AnswerBody<"Appended">);
}

/** An event stays for ever, so one slip in a shell's quotes would make its entity unreadable. */
function refuseUnreadable(events: readonly Uint8Array[]): void {
  for (const [at, event] of events.entries()) {
    const flaw = flawOf(event);
    if (flaw === undefined) continue;
    throw badRequest(
      `${events.length === 1 ? "the event" : `event ${at + 1}`} ${flaw}, and would make the ` +
        "entity unreadable for clients that expect JSON; raw=true stores it as it is",
    );
  }
}

function flawOf(event: Uint8Array): string | undefined {
  const text = decodeUtf8Strict(event) ?? "";
  if (text.startsWith("\uFEFF")) return "begins with a byte order mark";
  if (JSON_NULL.test(text)) return "is null";
  return walkJson(text) ? undefined : "is not JSON";
}

function conditionOf(expected: string): Condition {
  if (expected === "none" || expected === "some" || expected === "any") return { expected };
  const { offset, origin } = parseRevision(expected);
  return { expected: offset, expectedOrigin: origin };
}
