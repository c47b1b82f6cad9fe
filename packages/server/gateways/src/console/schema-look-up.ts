import { decodeJson, shape } from "@stratalog/base";
import { invalidRequest } from "@stratalog/protocol";
import type { Registry, SchemaQuery } from "@stratalog/schemas";
import { joinEnvelope } from "./envelope.ts";

/** Room for the names of a topic and a subject. */
export const LOOK_UP_BYTES_MAX = 4 * 1024;

const NO_REGISTRY =
  "this console has no schema registry; set console.schema.registry.url, or give strata console --schema-registry";

const NUMBER = shape.optional(shape.integer(1, 2 ** 31 - 1));
const LOOK_UP = shape.object({
  topic: shape.text,
  id: NUMBER,
  subject: shape.optional(shape.text),
  /** Default: the latest. */
  version: NUMBER,
});

/**
 * Answers a page that needs a schema to show a topic: a line with the problem, if there is one,
 * then the registry's answer as it came. `demandRead` throws unless the viewer may read the topic.
 */
export async function lookUpSchema(
  body: Uint8Array,
  registry: Registry | undefined,
  demandRead: (topic: string) => Promise<void> | undefined,
): Promise<Buffer> {
  const request = decodeJson(body, LOOK_UP);
  if (!request.ok) throw invalidRequest(`the request is malformed: ${request.reason}`);
  const { topic, id, subject, version = "latest" } = request.value;
  let query: SchemaQuery;
  if (id !== undefined) query = { id };
  // Pages ask for a subject only to follow a reference.
  else if (subject !== undefined) query = { subject, version, includeDeleted: true };
  else throw invalidRequest("the request has neither an id nor a subject");
  await demandRead(topic);
  const answer = (await registry?.(query)) ?? { problem: NO_REGISTRY, isUnknown: false };
  return "body" in answer ? joinEnvelope({}, [answer.body]) : joinEnvelope(answer, []);
}
