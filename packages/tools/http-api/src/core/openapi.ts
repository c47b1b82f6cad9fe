import { z } from "zod";
import { ANSWERS } from "./answers.ts";
import { BATCH_LINES } from "./inputs.ts";
import { GATEWAY_LIMITS } from "./limits.ts";
import { FAILURE_STATUSES } from "./problem.ts";
import { IDEMPOTENCY_KEY, RECORD_HEADER_PREFIX } from "./request-headers.ts";
import { API_ROUTES, type ApiRoute, OWN_ROUTES } from "./routes.ts";

const ID_HEADER = {
  name: "Idempotency-Key",
  in: "header",
  description:
    "The message id, which makes a repeated request count once. The topic needs deduplication. " +
    "A request with a known id stores nothing, even if its body is different.",
  schema: { type: "string", pattern: IDEMPOTENCY_KEY.source },
};

const LAST_EVENT_HEADER = {
  name: "Last-Event-ID",
  in: "header",
  description: "Streams: continues after this event. It overrides `cursor` and `from`.",
  schema: { type: "string" },
};

const STREAM_ANSWER = {
  schema: {
    type: "string",
    description:
      "Server-sent events. One without a name is a Record, and its id is a cursor. `cursor` " +
      "brings only an id, `caughtUp` follows the stored records, and `problem` ends the stream.",
  },
};

/** Describes the API, with the schemas that validate its requests. */
export function openApiDocument(): object {
  const paths: Record<string, object> = {};
  for (const [name, route] of Object.entries<ApiRoute>(API_ROUTES)) {
    paths[route.path] = {
      ...paths[route.path],
      [route.method.toLowerCase()]: operationOf(name, route),
    };
  }
  const failures = Object.entries(FAILURE_STATUSES).map(([status, [, description]]) => {
    const content = { "application/problem+json": { schema: reference("schemas", "Problem") } };
    return [`Status${status}`, { description, content }];
  });
  const answers = Object.entries(ANSWERS).map(([name, schema]) => [name, answerSchemaOf(schema)]);
  return {
    openapi: "3.1.0",
    info: {
      title: "Stratalog HTTP API",
      version: "1",
      description:
        "Records, events and jobs. A status of 200 means that everything was stored. A header " +
        `\`${RECORD_HEADER_PREFIX}NAME\` of a write becomes the header NAME of its records.`,
    },
    security: [{ token: [] }, {}],
    paths,
    components: {
      schemas: Object.fromEntries(answers),
      responses: Object.fromEntries(failures),
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
}

function operationOf(name: string, route: ApiRoute): object {
  const { summary, body, takesId, answer, canStream } = route;
  const content =
    answer in ANSWERS
      ? { "application/json": { schema: reference("schemas", answer) } }
      : { [answer]: {} };
  const failures = Object.keys(FAILURE_STATUSES).map((status) => [
    status,
    reference("responses", `Status${status}`),
  ]);
  return {
    operationId: name,
    summary,
    ...(name in OWN_ROUTES && { security: [] }),
    parameters: [
      ...urlParametersOf(route),
      ...(body !== undefined || takesId ? [ID_HEADER] : []),
      ...(canStream ? [LAST_EVENT_HEADER] : []),
    ],
    ...(body !== undefined && { requestBody: requestBodyOf(body) }),
    responses: {
      200: {
        description: "Success.",
        content: { ...content, ...(canStream && { "text/event-stream": STREAM_ANSWER }) },
      },
      ...Object.fromEntries(failures),
    },
  };
}

function urlParametersOf({ path, parameters }: ApiRoute): object[] {
  const { properties = {}, required = [] } = z.toJSONSchema(parameters);
  return Object.entries(properties).map(([name, property]) => {
    const { description, ...schema } = property as z.core.JSONSchema.JSONSchema;
    const place = path.includes(`{${name}}`) ? "path" : "query";
    return { name, in: place, required: required.includes(name), description, schema };
  });
}

/** Each body has one content type, because generated clients fail on a choice of several. */
function requestBodyOf(body: NonNullable<ApiRoute["body"]>): object {
  if (body === "value") {
    return {
      description: "The value, which is stored byte for byte whatever its content type is.",
      content: { "application/json": { schema: {} } },
    };
  }
  const list = z.array(BATCH_LINES[body]).min(1).max(GATEWAY_LIMITS.recordCount);
  const { $schema: _dialect, ...schema } = z.toJSONSchema(list);
  return {
    description: "A list of records. The body may also have one of them on each line (NDJSON).",
    required: true,
    content: { "application/json": { schema } },
  };
}

/** As an input, an object may have further fields, which later releases are free to add. */
function answerSchemaOf(answer: z.ZodType): object {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(answer, { io: "input" });
  return schema;
}

function reference(kind: "schemas" | "responses", name: string): object {
  return { $ref: `#/components/${kind}/${name}` };
}
