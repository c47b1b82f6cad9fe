import {
  type CallsRequest,
  type CallsResponse,
  type ConsumeRequest,
  type ConsumeResponse,
  encodeProduceParts,
  type GroupSessionRequest,
  type GroupSessionResponse,
  type Input,
  messageCodec,
  PROTOBUF_PACKAGE,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
  type WaitJobsRequest,
  type WaitJobsResponse,
  type WorkRequest,
  type WorkResponse,
} from "@stratalog/protocol";

/** A streaming method or a long poll, whose streams have connections of their own. */
export interface BulkMethod<Request, Response> {
  readonly path: string;
  /** Whether a stream that ends early leaves in doubt what the broker has stored. */
  readonly isWrite: boolean;
  /** What opens these streams, for the error at the limit. Undefined if there is no limit. */
  readonly openedBy: string | undefined;
  /** How long a connection without calls stays open. */
  readonly idleMs: number;
  /** Whether an open stream lets the process exit. Default false. */
  readonly isBackground?: boolean;
  /** The consecutive parts of a request's message. */
  encode(request: Request): readonly Uint8Array[];
  decode(message: Buffer): Response;
}

const produceResponses = messageCodec<ProduceStreamResponse>("ProduceStreamResponse");
const consumeRequests = messageCodec<ConsumeRequest>("ConsumeRequest");
const consumeResponses = messageCodec<ConsumeResponse>("ConsumeResponse");
const groupRequests = messageCodec<GroupSessionRequest>("GroupSessionRequest");
const groupResponses = messageCodec<GroupSessionResponse>("GroupSessionResponse");
const workRequests = messageCodec<WorkRequest>("WorkRequest");
const workResponses = messageCodec<WorkResponse>("WorkResponse");
const waitRequests = messageCodec<WaitJobsRequest>("WaitJobsRequest");
const waitResponses = messageCodec<WaitJobsResponse>("WaitJobsResponse");
const callsRequests = messageCodec<CallsRequest>("CallsRequest");
const callsResponses = messageCodec<CallsResponse>("CallsResponse");

/** Batches to a broker. */
export const PRODUCE_STREAM: BulkMethod<Input<ProduceStreamRequest>, ProduceStreamResponse> = {
  path: `/${PROTOBUF_PACKAGE}.ProduceService/ProduceStream`,
  isWrite: true,
  // The producers of a client share a bounded number of streams.
  openedBy: undefined,
  idleMs: 0,
  encode: encodeProduceParts,
  decode: (message) => produceResponses.decode(message),
};

/** Batches from a broker. */
export const CONSUME: BulkMethod<Input<ConsumeRequest>, ConsumeResponse> = {
  path: `/${PROTOBUF_PACKAGE}.FetchService/Consume`,
  isWrite: false,
  openedBy: "consumers, replays and follows",
  // Short replays follow each other, and should not each pay for a handshake.
  idleMs: 60_000,
  encode: (request) => [consumeRequests.encode(request)],
  decode: (message) => consumeResponses.decode(message),
};

/** The session of a group member with its coordinator. */
export const GROUP_SESSION: BulkMethod<Input<GroupSessionRequest>, GroupSessionResponse> = {
  path: `/${PROTOBUF_PACKAGE}.GroupService/GroupSession`,
  isWrite: false,
  openedBy: "group members",
  idleMs: 60_000,
  encode: (request) => [groupRequests.encode(request)],
  decode: (message) => groupResponses.decode(message),
};

/** Jobs from a broker, and their outcomes to it. */
export const WORK: BulkMethod<Input<WorkRequest>, WorkResponse> = {
  path: `/${PROTOBUF_PACKAGE}.QueueService/Work`,
  isWrite: false,
  openedBy: "workers and job loops",
  idleMs: 60_000,
  encode: (request) => [workRequests.encode(request)],
  decode: (message) => workResponses.decode(message),
};

/** A long poll for the outcomes of jobs. */
export const WAIT_JOBS: BulkMethod<Input<WaitJobsRequest>, WaitJobsResponse> = {
  path: `/${PROTOBUF_PACKAGE}.QueueService/WaitJobs`,
  isWrite: false,
  openedBy: "waits for jobs",
  // An idle connection counts against its user's quota, and may keep another client out.
  idleMs: 2_000,
  encode: (request) => [waitRequests.encode(request)],
  decode: (message) => waitResponses.decode(message),
};

/** Small unary calls, and their answers. */
export const CALLS: BulkMethod<Input<CallsRequest>, CallsResponse> = {
  path: `/${PROTOBUF_PACKAGE}.CallService/Calls`,
  // The stream's owner decides that for each call.
  isWrite: false,
  openedBy: undefined,
  idleMs: 0,
  isBackground: true,
  encode: (request) => [callsRequests.encode(request)],
  decode: (message) => callsResponses.decode(message),
};
