import type { z } from "zod";
import type { ANSWERS } from "./answers.ts";
import { type BATCH_LINES, PARAMETERS } from "./inputs.ts";

/** What the router and the OpenAPI document know of a route. */
export interface ApiRoute {
  readonly method: "GET" | "POST";
  /** A name in braces stands for a parameter. All other parameters are in the query. */
  readonly path: string;
  readonly summary: string;
  readonly parameters: z.ZodObject;
  /** "value" is the value of one record. Any other body has one record on each line. */
  readonly body?: "value" | keyof typeof BATCH_LINES;
  /** The route takes `Idempotency-Key`, although it has no body. */
  readonly takesId?: true;
  /** The name of a JSON answer, or the content type of another. */
  readonly answer: keyof typeof ANSWERS | `${string}/${string}`;
  /** The route also answers with server-sent events, if the caller accepts those. */
  readonly canStream?: true;
}

/** The routes that call the cluster with the caller's token. */
export const CLUSTER_ROUTES = {
  sendRecord: {
    method: "POST",
    path: "/v1/topics/{topic}/records",
    summary: "Sends a record",
    parameters: PARAMETERS.record,
    body: "value",
    answer: "Stored",
  },
  sendRecords: {
    method: "POST",
    path: "/v1/topics/{topic}/records/batch",
    summary: "Sends several records, which may be stored in part",
    parameters: PARAMETERS.topic,
    body: "record",
    answer: "StoredBatch",
  },
  readRecords: {
    method: "GET",
    path: "/v1/topics/{topic}/records",
    summary: "Reads a page of records, or follows them",
    parameters: PARAMETERS.records,
    answer: "RecordPage",
    canStream: true,
  },
  appendEvent: {
    method: "POST",
    path: "/v1/topics/{topic}/events",
    summary: "Appends an event to an entity",
    parameters: PARAMETERS.append,
    body: "value",
    answer: "Appended",
  },
  appendEvents: {
    method: "POST",
    path: "/v1/topics/{topic}/events/batch",
    summary: "Appends several events to an entity, all or none",
    parameters: PARAMETERS.append,
    body: "event",
    answer: "Appended",
  },
  // It is no DELETE, because proxies repeat those, which could delete an entity that is new again.
  deleteEntity: {
    method: "POST",
    path: "/v1/topics/{topic}/events/delete",
    summary: "Deletes an entity",
    parameters: PARAMETERS.deletion,
    takesId: true,
    answer: "Appended",
  },
  readEvents: {
    method: "GET",
    path: "/v1/topics/{topic}/events",
    summary: "Reads a page of an entity's events, or follows them",
    parameters: PARAMETERS.events,
    answer: "EventPage",
    canStream: true,
  },
  addJob: {
    method: "POST",
    path: "/v1/queues/{queue}/jobs",
    summary: "Adds a job",
    parameters: PARAMETERS.newJob,
    body: "value",
    answer: "Added",
  },
  addJobs: {
    method: "POST",
    path: "/v1/queues/{queue}/jobs/batch",
    summary: "Adds several jobs, which may be stored in part",
    parameters: PARAMETERS.queue,
    body: "job",
    answer: "AddedBatch",
  },
  getJob: {
    method: "GET",
    path: "/v1/queues/{queue}/jobs/{job}",
    summary: "Describes a job, or waits for its result",
    parameters: PARAMETERS.job,
    answer: "Job",
  },
  cancelJob: {
    method: "POST",
    path: "/v1/queues/{queue}/jobs/cancel",
    summary: "Cancels a job",
    parameters: PARAMETERS.cancellation,
    answer: "Cancellation",
  },
} as const satisfies Record<string, ApiRoute>;

/** The routes about the gateway itself. They have nothing of the cluster, and need no token. */
export const OWN_ROUTES = {
  openApi: {
    method: "GET",
    path: "/v1/openapi.json",
    summary: "Returns this document",
    parameters: PARAMETERS.none,
    answer: "application/json",
  },
  health: {
    method: "GET",
    path: "/healthz",
    summary: "Answers for as long as the gateway takes requests",
    parameters: PARAMETERS.none,
    answer: "text/plain",
  },
  metrics: {
    method: "GET",
    path: "/metrics",
    summary: "Returns the gateway's metrics for Prometheus",
    parameters: PARAMETERS.none,
    answer: "text/plain",
  },
} as const satisfies Record<string, ApiRoute>;

/** All routes, by their names in the OpenAPI document and in metrics. */
export const API_ROUTES = { ...CLUSTER_ROUTES, ...OWN_ROUTES };

/** The name of a route. */
export type RouteName = keyof typeof API_ROUTES;

/** The checked parameters of a route. */
export type ParametersOf<Name extends RouteName> = z.infer<(typeof API_ROUTES)[Name]["parameters"]>;
