// Generated from proto/stratalog/v1/queues.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { BidiMethod, UnaryMethod } from "../method.ts";
import type { WireError } from "./error.ts";
import type { WireRecord } from "./record.ts";
import type { GetJobResultRequest, GetJobResultResponse, JobResult, ListJobResultsRequest, ListJobResultsResponse } from "./results.ts";
import type { DeleteScheduleRequest, DeleteScheduleResponse, ListSchedulesRequest, ListSchedulesResponse, SetScheduleRequest, SetScheduleResponse } from "./schedules.ts";
import type { SettingHistory } from "./settings.ts";

/**
 * Hands out the records of a topic as jobs, each to one worker at a time. A job is added by
 * producing a record. Its header `deliver.at` (milliseconds since 1970 in digits, or ISO 8601 with
 * a zone) delays it, and `deliver.priority` (one digit, default 4) lets it go first.
 * `deliver.attempts` and `deliver.backoff.ms` (digits) override the queue's settings.
 * 
 * The brokers that lead the topic's partitions answer Take, Settle, Renew and Work. Another broker
 * relays Settle and Renew there if it can. Any broker answers the other calls.
 */
export interface QueueService {
  /**
   * The unary API: locks jobs in the partitions that this broker leads, with an optional long poll.
   * A broker that leads none relays the call to the leader of partition 0, or returns NOT_LEADER. A
   * worker asks every broker that leads a partition, which it can name in the metadata
   * `stratalog-broker`.
   */
  readonly take: UnaryMethod<TakeRequest, TakeResponse>;
  /** Reports the outcome of jobs. It is safe to send again after any failure. */
  readonly settle: UnaryMethod<SettleRequest, SettleResponse>;
  /** Lets locks last their whole time again. */
  readonly renew: UnaryMethod<RenewRequest, RenewResponse>;
  /**
   * The streaming API: the three calls above on one stream, with records as RecordBatch v2. The end
   * of the stream ends no lock.
   */
  readonly work: BidiMethod<WorkRequest, WorkResponse>;
  /** Creates a queue, and its topic when that is missing. */
  readonly createQueue: UnaryMethod<CreateQueueRequest, CreateQueueResponse>;
  /** Changes settings, pauses or resumes. Jobs stay as they are. */
  readonly alterQueue: UnaryMethod<AlterQueueRequest, AlterQueueResponse>;
  /** Deletes a queue. Its topic and the records stay. */
  readonly deleteQueue: UnaryMethod<DeleteQueueRequest, DeleteQueueResponse>;
  /** Checks a change as its own method would, permissions included, and does not make it. */
  readonly validateQueueChange: UnaryMethod<ValidateQueueChangeRequest, ValidateQueueChangeResponse>;
  /** Lists the queues that the caller may describe. */
  readonly listQueues: UnaryMethod<ListQueuesRequest, ListQueuesResponse>;
  /** A queue's settings and its counts. */
  readonly describeQueue: UnaryMethod<DescribeQueueRequest, DescribeQueueResponse>;
  /**
   * What became of a queue's jobs over time, in the partitions that this broker led at the time.
   * Add up the answers of all brokers for the whole queue.
   */
  readonly getQueueActivity: UnaryMethod<GetQueueActivityRequest, GetQueueActivityResponse>;
  /** Lists jobs without locking them. */
  readonly peekJobs: UnaryMethod<PeekJobsRequest, PeekJobsResponse>;
  /** Makes dead jobs wait again, with all their attempts. */
  readonly reviveJobs: UnaryMethod<ReviveJobsRequest, ReviveJobsResponse>;
  /** Removes jobs that no worker holds. */
  readonly purgeJobs: UnaryMethod<PurgeJobsRequest, PurgeJobsResponse>;
  /** Removes one job, unless a worker holds it. */
  readonly cancelJob: UnaryMethod<CancelJobRequest, CancelJobResponse>;
  /** Like CancelJob, but also for the jobs of a key, and for a job that a worker holds. */
  readonly cancelJobs: UnaryMethod<CancelJobsRequest, CancelJobsResponse>;
  /** Tells what has become of one job. */
  readonly getJob: UnaryMethod<GetJobRequest, GetJobResponse>;
  /**
   * Tells how jobs of one partition have ended, with an optional long poll until one of them has.
   * It is safe to send again after any failure.
   */
  readonly waitJobs: UnaryMethod<WaitJobsRequest, WaitJobsResponse>;
  /**
   * Creates or replaces a schedule, which adds a job at regular times. An unchanged definition
   * changes nothing, so it is safe to send again.
   */
  readonly setSchedule: UnaryMethod<SetScheduleRequest, SetScheduleResponse>;
  /** Lists a queue's schedules, with their next and last runs. */
  readonly listSchedules: UnaryMethod<ListSchedulesRequest, ListSchedulesResponse>;
  /** Deletes a schedule. The jobs that it has added stay. */
  readonly deleteSchedule: UnaryMethod<DeleteScheduleRequest, DeleteScheduleResponse>;
  /** Reads what a job has returned. It does not wait: call WaitJobs first. */
  readonly getJobResult: UnaryMethod<GetJobResultRequest, GetJobResultResponse>;
  /** Lists the jobs that are done, with their results. */
  readonly listJobResults: UnaryMethod<ListJobResultsRequest, ListJobResultsResponse>;
}

/** A request for jobs. */
export interface TakeRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic. Needed only for a name that share groups use on several topics. */
  readonly topic: string;
  /** Name of the worker, for display. At most 128 bytes. Empty: "unnamed". */
  readonly worker: string;
  /** The most jobs to return. 0: the default of 1. At most 10,000. */
  readonly maxJobs: number;
  /**
   * Soft limit on the bytes of records: the first job may exceed it. 0: the default of
   * 1,048,576. At most 8,388,608.
   * Compressed records may count with their stored size. The response stays below 4 MiB, or below
   * this limit if it is higher, unless its only job is larger.
   */
  readonly maxBytes: number;
  /**
   * Milliseconds to wait for a job. Default 0: answer immediately. At most 300,000; an earlier
   * deadline of the call takes precedence.
   */
  readonly maxWaitMs: number;
  /** Milliseconds that the lock lasts, 1,000 to 43,200,000. 0: the queue's. */
  readonly lockMs: number;
}

/** Locked jobs. */
export interface TakeResponse {
  /** May be empty, and may be fewer than are ready. */
  readonly jobs: readonly TakenJob[];
}

/** One locked job. */
export interface TakenJob {
  /** Number of its partition. */
  readonly partition: number;
  /**
   * Names the lock, which jobs of one response may share. It is larger than that of every earlier
   * lock in the partition, so it serves as a fencing token.
   */
  readonly token: number;
  /** Number of this attempt, from 1. */
  readonly attempt: number;
  /** 0 to 9. */
  readonly priority: number;
  /** Milliseconds that the lock lasts, also when another broker takes over. */
  readonly lockMs: number;
  /** Milliseconds that the request waited. The lock began this long after the request was sent. */
  readonly waitedMs: number;
  /** The record, with its offset. */
  readonly record: WireRecord | null;
}

/** What became of a job. */
export type JobAction =
  | "JOB_ACTION_UNSPECIFIED"
  | "JOB_ACTION_DONE"
  | "JOB_ACTION_RETRY"
  | "JOB_ACTION_FAIL"
  | "JOB_ACTION_RELEASE"
  | "JOB_ACTION_BEGIN"
  | "JOB_ACTION_PROGRESS";

/** The outcome of jobs at consecutive offsets, under one lock. */
export interface JobSettlement {
  /** Token of the lock. */
  readonly token: number;
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. 0: the default of 1. At most 10,000. */
  readonly count: number;
  /** What became of them. */
  readonly action: JobAction;
  /**
   * For RETRY and RELEASE: milliseconds until they are handed out again, up to a year. Absent: the
   * queue's back-off, and none for RELEASE.
   */
  readonly delayMs?: number;
  /** For RETRY and FAIL: why. */
  readonly failure: JobFailure | null;
  /** For RELEASE: the jobs take turns with the other waiting jobs, instead of going first again. */
  readonly yields: boolean;
  /**
   * For PROGRESS: JSON text of at most 1,024 bytes, such as 0.5 or {"page":3}. Only the leader keeps
   * it, until the attempt ends. Send it again to a new leader.
   */
  readonly progress: string;
  /**
   * For RELEASE with delay_ms: the whole queue hands out nothing for that long, or until it is
   * resumed. Unless the queue has one partition, the request fails and settles nothing.
   */
  readonly holdQueue: boolean;
  /**
   * For DONE: what the job has returned. A value needs a count of 1. It is dropped unless the queue
   * has keep_results_ms.
   */
  readonly result: JobResult | null;
}

/** Why an attempt failed. */
export interface JobFailure {
  /**
   * For filters; may be empty. Cut to 64 bytes. A queue's own are LOCK_EXPIRED, INVALID_HEADER and
   * UNREADABLE.
   */
  readonly code: string;
  /** For people. Cut to 200 bytes. */
  readonly message: string;
}

/** Answers for jobs of one partition. */
export interface SettleRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Number of the partition. */
  readonly partition: number;
  /** 1 to 10,000. */
  readonly settlements: readonly JobSettlement[];
}

/** All jobs that are not listed here are settled, on a majority of the replicas. */
export interface SettleResponse {
  /** Jobs that were not under the given lock. */
  readonly refused: readonly RefusedJobs[];
  /** As in RenewResponse, for the locks of the settlements. */
  readonly aborted: readonly AbortedJob[];
}

/** Jobs at consecutive offsets that a settlement did not change. */
export interface RefusedJobs {
  /** Index of the settlement in its request, from 0. */
  readonly index: number;
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. */
  readonly count: number;
  /**
   * True: they have left the queue, as after a DONE that was sent twice. False: the lock has ended,
   * and they are still in the queue.
   */
  readonly finished: boolean;
  /**
   * True: the lock expired before these jobs were settled, so no earlier try of this settlement
   * took effect. False: it did not, or the leader no longer knows.
   */
  readonly expired: boolean;
}

/** Locks of one partition to renew. */
export interface RenewRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Number of the partition. */
  readonly partition: number;
  /** 1 to 10,000. */
  readonly tokens: readonly number[];
}

/** All locks that are not listed here last their whole time, counted from the request. */
export interface RenewResponse {
  /** Locks that have ended. */
  readonly endedTokens: readonly number[];
  /** Jobs under the given locks that the worker should stop. */
  readonly aborted: readonly AbortedJob[];
}

/**
 * A locked job that has been cancelled. Its worker should stop it, and then settle it. Any outcome
 * removes the job, as does the end of its lock.
 */
export interface AbortedJob {
  /** Number of its partition. */
  readonly partition: number;
  /** Token of its lock. */
  readonly token: number;
  /** Its offset. */
  readonly offset: number;
}

/**
 * Commands of a worker. They take effect in the order of the fields. A malformed one ends the
 * stream with INVALID_REQUEST.
 */
export interface WorkRequest {
  /** In the first message, and only there. */
  readonly open: WorkOpen | null;
  /** Settlements and renewals. Each gets one WorkReceipt. At most 10,000 may be unanswered. */
  readonly reports: readonly WorkReport[];
  /** Ends the wait of all earlier asks. They may still be answered with jobs. */
  readonly recall: boolean;
  /** Requests for jobs. Each gets one WorkDelivery. At most 16 may be unanswered. */
  readonly asks: readonly WorkAsk[];
  /**
   * The worker lets its locks run out from now on. A test cluster keeps the locks of other
   * connected workers while its clock is moved.
   */
  readonly stopsRenewing: boolean;
}

/** Says who works on which queue. */
export interface WorkOpen {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /**
   * From QueueDescription; QUEUE_NOT_FOUND when the queue of that name has another one. Empty: not
   * checked.
   */
  readonly queueId: string;
  /** As in TakeRequest. Empty: the client's address. */
  readonly worker: string;
  /** As in TakeRequest. */
  readonly lockMs: number;
  /**
   * A random number below 2^53, the same on all streams of one worker and never used again after
   * its process has ended. A new stream ends the worker's earlier one to this broker. Locks store
   * it, for own_jobs in WorkResponse. 0: none.
   */
  readonly workerId: number;
}

/** Asks for jobs of the partitions that the broker leads. */
export interface WorkAsk {
  /** Chosen by the client; the delivery carries it. */
  readonly id: number;
  /** As in TakeRequest. */
  readonly maxJobs: number;
  /** As in TakeRequest. */
  readonly maxWaitMs: number;
  /** When the worker starts these jobs. */
  readonly start: JobStart;
}

/**
 * Decides which jobs fail an attempt when their lock expires. A worker that specifies it must run
 * suspects one at a time, each after JOB_ACTION_BEGIN.
 */
export type JobStart =
  | "JOB_START_UNSPECIFIED"
  | "JOB_START_AT_ONCE"
  | "JOB_START_AHEAD";

/** Settlements and renewals for one partition. */
export interface WorkReport {
  /** Chosen by the client; the receipt carries it. */
  readonly id: number;
  /** Number of the partition. */
  readonly partition: number;
  /** At most 10,000. */
  readonly settlements: readonly JobSettlement[];
  /** Locks to renew. At most 10,000. */
  readonly renewTokens: readonly number[];
}

/** Answers and news for a worker. */
export interface WorkResponse {
  /** Present in the first message, when it has changed, and after an election. */
  readonly layout: WorkLayout | null;
  /** Answers to reports. */
  readonly receipts: readonly WorkReceipt[];
  /** Answers to asks. */
  readonly deliveries: readonly WorkDelivery[];
  /**
   * An ask would probably get jobs. This is sent once while the stream has no open ask, so that a
   * worker with one free slot can watch many brokers.
   */
  readonly hasJobs: boolean;
  /**
   * Jobs to stop, which may be among this message's deliveries. A job may be listed again, or belong
   * to another worker of the same name.
   */
  readonly aborted: readonly AbortedJob[];
  /** A worker has just put the queue on hold. Release the jobs that have not started. */
  readonly wasHeld: boolean;
  /**
   * With a layout: the jobs that are locked for this worker_id. A failover or a broken stream may
   * have lost their delivery. Release the jobs that the worker does not have, so that they lose no
   * attempt, and do not start them if their delivery still arrives.
   */
  readonly ownJobs: readonly OwnJobs[];
}

/** Jobs at consecutive offsets that are locked for a worker. */
export interface OwnJobs {
  /** Number of their partition. */
  readonly partition: number;
  /** Token of their lock. */
  readonly token: number;
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. */
  readonly count: number;
}

/** What the broker serves. */
export interface WorkLayout {
  /** Number of the topic's partitions. */
  readonly partitionCount: number;
  /** The partitions that this broker leads. */
  readonly partitions: readonly number[];
  /**
   * Ask only for jobs that can start at once, because the queue has a rate, a limit on running
   * jobs, unique keys, or a single attempt.
   */
  readonly forbidsPrefetch: boolean;
  /** Always true: hold_queue is supported. */
  readonly supportsHold: boolean;
}

/** The response to a report. */
export interface WorkReceipt {
  /** The report's id. */
  readonly id: number;
  /** As in SettleResponse. */
  readonly refused: readonly RefusedJobs[];
  /** As in RenewResponse. */
  readonly endedTokens: readonly number[];
  /** Present when the report failed. It can be sent again, to the broker that the error names. */
  readonly error: WireError | null;
}

/** The response to an ask. */
export interface WorkDelivery {
  /** The ask's id. */
  readonly id: number;
  /** Empty when the wait has ended without jobs. */
  readonly locks: readonly LockedJobs[];
}

/** Jobs under one lock. */
export interface LockedJobs {
  /** Number of their partition. */
  readonly partition: number;
  /** As in TakenJob. */
  readonly token: number;
  /** As in TakenJob. */
  readonly lockMs: number;
  /** As in TakenJob. */
  readonly waitedMs: number;
  /** The jobs, the most urgent first. */
  readonly ranges: readonly JobRange[];
  /**
   * RecordBatch v2 batches by offset, with the records of these jobs and no others. They are in any
   * codec, and may have fewer records than offsets.
   */
  readonly batches: readonly Uint8Array[];
  /** The queue has keep_results_ms, so send a result with each DONE. */
  readonly keepsResults: boolean;
}

/** Jobs at consecutive offsets with the same properties. */
export interface JobRange {
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. */
  readonly count: number;
  /** As in TakenJob. */
  readonly attempt: number;
  /** As in TakenJob. */
  readonly priority: number;
  /**
   * Workers have died while they held these jobs. When this lock expires, such a job fails an
   * attempt only if JOB_ACTION_BEGIN was sent for it.
   */
  readonly isSuspect: boolean;
  /** As in QueuedJob. */
  readonly attempts?: number;
}

/** Settings that can be changed. An absent one keeps its value, or gets its default. */
export interface QueueChanges {
  /** Milliseconds that a lock lasts without a renewal, 1,000 to 43,200,000. Default 30,000. */
  readonly lockMs?: number;
  /** A job is dead when this many attempts have failed, 1 to 10,000. Default 5. */
  readonly attempts?: number;
  /** Milliseconds before the second attempt. It doubles, and is jittered. Default 1,000. */
  readonly backoffMs?: number;
  /** Longest back-off, in milliseconds. Default 3,600,000. */
  readonly maxBackoffMs?: number;
  /** A paused queue hands out nothing. Default false. Setting it to false also ends a hold. */
  readonly paused?: boolean;
  /** Whether retention waits for the records that the queue needs. Default true. */
  readonly holdsRecords?: boolean;
  /** Sets the topic's remove.done, which deletes the records that all its queues have finished. */
  readonly removeDone?: boolean;
  /**
   * Limits how fast jobs are handed out, over all workers. An empty message removes the limit. The
   * topic must have one partition.
   */
  readonly rate: QueueRate | null;
  /**
   * Most jobs that are locked at a time, over all workers, up to 1,000,000. 0 removes the limit. The
   * topic must have one partition.
   */
  readonly maxRunning?: number;
  /** Milliseconds after which a dead job is removed, from 1,000 to 3,660 days. Default 0: never. */
  readonly keepDeadMs?: number;
  /**
   * Milliseconds for which the results of jobs are kept, from 1,000 to 3,660 days. Default 0: none
   * are stored.
   */
  readonly keepResultsMs?: number;
  /**
   * Most jobs of one key that are locked at a time, up to 1,000,000. 0 removes the limit. The queue
   * must have fair_by_key.
   */
  readonly maxRunningPerKey?: number;
  /**
   * Keeps a key's waiting, delayed or retrying job, and drops the new one. The queue must have
   * unique_by_key.
   */
  readonly keepFirst?: boolean;
}

/** A limit on the jobs that are handed out in any window of time, retries included. */
export interface QueueRate {
  /** Most jobs in one window, 1 to 1,000,000. */
  readonly max: number;
  /** Length of the window in milliseconds, 1 to 86,400,000. */
  readonly perMs: number;
}

/** A queue and its settings. */
export interface QueueDescription {
  /** Its name. */
  readonly name: string;
  /** Its topic. */
  readonly topic: string;
  /** Differs from that of every earlier queue of this name. */
  readonly queueId: string;
  /** Number of the topic's partitions. */
  readonly partitionCount: number;
  /** True when it was created by a Kafka share group joining. */
  readonly joined: boolean;
  /** True when it began at the topic's end, and not at its first record. */
  readonly fromLatest: boolean;
  /** Hands out one job per key at a time, in the order of the log. */
  readonly orderedByKey: boolean;
  /** As in QueueChanges. */
  readonly lockMs: number;
  /** As in QueueChanges. */
  readonly attempts: number;
  /** As in QueueChanges. */
  readonly backoffMs: number;
  /** As in QueueChanges. */
  readonly maxBackoffMs: number;
  /** As in QueueChanges. */
  readonly paused: boolean;
  /** As in QueueChanges. */
  readonly holdsRecords: boolean;
  /** As in QueueChanges. */
  readonly removeDone: boolean;
  /** As in CreateQueueRequest. */
  readonly uniqueByKey: boolean;
  /** As in QueueChanges. Absent without a limit. */
  readonly rate: QueueRate | null;
  /** As in QueueChanges. Absent without a limit. */
  readonly maxRunning?: number;
  /** As in QueueChanges. Absent when dead jobs stay. */
  readonly keepDeadMs?: number;
  /** As in QueueChanges. Absent when no results are stored. */
  readonly keepResultsMs?: number;
  /** As in QueueChanges. Absent without a limit. */
  readonly maxRunningPerKey?: number;
  /** As in CreateQueueRequest. */
  readonly fairByKey: boolean;
  /** As in QueueChanges. Absent unless it is on. */
  readonly keepFirst?: boolean;
  /**
   * The earlier values of those of its settings that decide results. Only DescribeQueue has it, and
   * only if any are known.
   */
  readonly settingHistory: SettingHistory | null;
}

/** A queue to create. */
export interface CreateQueueRequest {
  /** Its name, with the rules of a topic's name. QUEUE_ALREADY_EXISTS when it is taken. */
  readonly queue: string;
  /** Its topic, which must not be compacted. Empty: the queue's name. */
  readonly topic: string;
  /** For a topic that is created with the queue, as in CreateTopicRequest. */
  readonly partitionCount: number;
  /** For a topic that is created with the queue, as in CreateTopicRequest. */
  readonly replicationFactor: number;
  /**
   * Skips the records that the topic has now. Default false: they all become jobs, even those that a
   * deleted queue has finished.
   */
  readonly fromLatest: boolean;
  /** Hands out one job per key at a time, in the order of the log. It cannot be changed later. */
  readonly orderedByKey: boolean;
  /** Its other settings. */
  readonly settings: QueueChanges | null;
  /**
   * A new job replaces the waiting, delayed or retrying one with the same key. It cannot be changed
   * later, and the topic cannot grow.
   */
  readonly uniqueByKey: boolean;
  /**
   * The next job comes from the key with the fewest locked jobs. It cannot be changed later or be
   * combined with ordered_by_key or unique_by_key, and the topic cannot grow.
   */
  readonly fairByKey: boolean;
  /**
   * For a topic that is created with the queue: its message.id.window.ms, which turns deduplication
   * on. A topic that exists keeps its setting.
   */
  readonly messageIdWindowMs: number;
  /**
   * Creates the queue as the join of one of Kafka's share groups does: its name may be any group
   * id, and be used on several topics. One that exists on this topic is returned as it is.
   */
  readonly shareGroup: boolean;
}

/** The queue as created. */
export interface CreateQueueResponse {
  /** The queue. */
  readonly queue: QueueDescription | null;
}

/** A change of a queue. */
export interface AlterQueueRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** What to change. */
  readonly settings: QueueChanges | null;
  /**
   * The id from QueueDescription; QUEUE_NOT_FOUND when the queue of that name has another. Empty: not
   * checked.
   */
  readonly queueId: string;
}

/** The queue as changed. */
export interface AlterQueueResponse {
  /** The queue. */
  readonly queue: QueueDescription | null;
}

/** A queue to delete. */
export interface DeleteQueueRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
}

/** The queue was deleted. */
export interface DeleteQueueResponse {
}

/** Selects queues. */
export interface ListQueuesRequest {
  /** Only the queues of this topic. Empty: all. */
  readonly topic: string;
}

/** Queues. */
export interface ListQueuesResponse {
  /** By name, then by topic. */
  readonly queues: readonly QueueDescription[];
}

/** A queue to describe. */
export interface DescribeQueueRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Answers from the metadata alone, without counts and partitions. Default false. */
  readonly settingsOnly: boolean;
}

/** A queue and its state. */
export interface DescribeQueueResponse {
  /** The queue. */
  readonly queue: QueueDescription | null;
  /** Sums over the partitions that answered. */
  readonly counts: JobCounts | null;
  /** The partitions that answered. */
  readonly partitions: readonly QueuePartition[];
  /** The others. */
  readonly failures: readonly QueueFailure[];
  /** The cluster's feature level. */
  readonly featureLevel: number;
  /** Present while a limit or a hold keeps jobs waiting. */
  readonly throttle: QueueThrottle | null;
  /**
   * The 10 keys with the most waiting and locked jobs, the busiest first. Empty unless the queue is
   * fair by key, and the caller has the permissions for PeekJobs.
   */
  readonly busiestKeys: readonly BusyKey[];
}

/** The jobs of one key in a queue that is fair by key. */
export interface BusyKey {
  /** Absent for the jobs without a key. Only the first 1,024 bytes of a longer key. */
  readonly key?: Uint8Array;
  /** Number of the partition. */
  readonly partition: number;
  /** Jobs that wait for a worker, or for a place below the key's limit. */
  readonly waiting: number;
  /** Jobs that a worker holds. */
  readonly locked: number;
  /** The key has as many locked jobs as max_running_per_key allows. */
  readonly atLimit: boolean;
}

/** Why a queue hands out no job at the moment. */
export interface QueueThrottle {
  /** "rate", "maxRunning", or "held" after a release with hold_queue. */
  readonly reason: string;
  /** When the hold ends or the rate allows the next job, in milliseconds since 1970, if known. */
  readonly untilMs?: number;
}

/** Asks one broker for its counts of a queue's jobs. */
export interface GetQueueActivityRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** The length of a step: 5,000, 60,000 or 720,000. */
  readonly stepMs: number;
  /** How many completed steps to return besides the current one. At most 120. */
  readonly stepCount: number;
}

/** Jobs per step, newest first. The first step is still in progress. */
export interface GetQueueActivityResponse {
  /** Jobs that workers completed. */
  readonly done: readonly number[];
  /** Failed attempts that were not the job's last. */
  readonly retried: readonly number[];
  /** Jobs that became dead. */
  readonly dead: readonly number[];
  /** How much of the first step has passed. */
  readonly elapsedMs: number;
  /** How far back the counts are complete. A broker loses them when it restarts. */
  readonly coveredMs: number;
}

/** Jobs that are not done, by state. */
export interface JobCounts {
  /** They wait for a worker. */
  readonly waiting: number;
  /** They wait for their time. */
  readonly delayed: number;
  /** A worker holds them. */
  readonly locked: number;
  /** They wait for their next attempt. */
  readonly retrying: number;
  /** They wait for an operator. */
  readonly dead: number;
  /** Milliseconds that the oldest waiting job has waited; 0 without one. */
  readonly oldestMs: number;
}

/** A queue in one partition. */
export interface QueuePartition {
  /** Number of the partition. */
  readonly partition: number;
  /** The broker that leads it. */
  readonly leader: number;
  /** Its jobs. */
  readonly counts: JobCounts | null;
  /** Every job below this offset is done or dead. */
  readonly startOffset: number;
  /** Every job below this offset is done. */
  readonly doneOffset: number;
  /** Offset that the next record takes. */
  readonly endOffset: number;
  /** Jobs whose records were deleted before they were done. */
  readonly lostCount: number;
  /** Limits that it has reached: "entries", "look-ahead", "locks" or "hold". */
  readonly bounds: readonly string[];
}

/** A partition that did not answer. */
export interface QueueFailure {
  /** Number of the partition. */
  readonly partition: number;
  /** Why. */
  readonly error: WireError | null;
}

/** Selects the jobs that match every given field. */
export interface JobFilter {
  /**
   * Any of "waiting", "delayed", "locked", "retrying" and "dead". Empty: all states that the call
   * applies to.
   */
  readonly states: readonly string[];
  /** Number of a partition. */
  readonly partition?: number;
  /** Lowest offset; needs a partition. */
  readonly fromOffset?: number;
  /** Offset after the last one; needs a partition. */
  readonly endOffset?: number;
  /** Code of the last failure. */
  readonly code?: string;
  /** Lowest time_ms of QueuedJob. */
  readonly sinceMs?: number;
  /** Exclusive upper limit of QueuedJob's time_ms. */
  readonly untilMs?: number;
}

/** Where a job is. */
export interface JobPlace {
  /** Number of its partition. */
  readonly partition: number;
  /** Its offset. */
  readonly offset: number;
}

/** Jobs to list. */
export interface PeekJobsRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Absent: all. */
  readonly filter: JobFilter | null;
  /** The most jobs to return. 0: the default of 100. At most 1,000. */
  readonly maxJobs: number;
  /** Leaves out the records. Default false. */
  readonly withoutRecords: boolean;
  /** The `next` of the page before. */
  readonly start: JobPlace | null;
}

/** One page of jobs. */
export interface PeekJobsResponse {
  /**
   * By partition, then by offset. A page stays below 4 MiB unless its only job is larger, so it may
   * have fewer than max_jobs although more follow.
   */
  readonly jobs: readonly QueuedJob[];
  /** Where the next page begins; absent after the last one. */
  readonly next: JobPlace | null;
  /** Partitions that did not answer. */
  readonly failures: readonly QueueFailure[];
}

/** A job and what it waits for. */
export interface QueuedJob {
  /** Number of its partition. */
  readonly partition: number;
  /** Its offset. */
  readonly offset: number;
  /** As in JobFilter. */
  readonly state: string;
  /** 0 to 9. */
  readonly priority: number;
  /** Attempts that have failed. */
  readonly failedCount: number;
  /**
   * Since when it waits, is locked or is dead; for delayed and retrying jobs, when they are due.
   * Milliseconds since 1970.
   */
  readonly timeMs: number;
  /** The last failure. Only the newest 10,000 of a partition keep their message. */
  readonly failure: JobFailure | null;
  /** Present while it is locked. */
  readonly lock: JobLock | null;
  /** In a queue that is ordered by key: the offset of the job that goes before this one. */
  readonly behindOffset?: number;
  /** Absent when it was not asked for, or cannot be read. */
  readonly record: WireRecord | null;
  /** While it is locked: the JSON text that its worker reported last. Empty without a report. */
  readonly progress: string;
  /** It is locked but cancelled, and leaves the queue when its worker lets go of it. */
  readonly isAborted: boolean;
  /** The job's own limit on attempts. Absent: the queue's. */
  readonly attempts?: number;
  /** The job's own first back-off, in milliseconds. Absent: the queue's. */
  readonly backoffMs?: number;
}

/** Who holds a job. */
export interface JobLock {
  /** Name of the worker. */
  readonly worker: string;
  /** Token of the lock. */
  readonly token: number;
  /** Milliseconds until the lock ends unless it is renewed. */
  readonly leftMs: number;
}

/** Dead jobs to revive. Only a dry run may have neither a count nor a filter. */
export interface ReviveJobsRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Which of the dead jobs. */
  readonly filter: JobFilter | null;
  /** The most jobs to revive, from 1. Absent: all that match the filter. */
  readonly maxJobs?: number;
  /** Only counts them. Default false. */
  readonly dryRun: boolean;
  /** As in AlterQueueRequest. */
  readonly queueId: string;
}

/** The outcome of a revival. */
export interface ReviveJobsResponse {
  /** Jobs that were revived, or would be. */
  readonly count: number;
  /** Partitions that did not answer. */
  readonly failures: readonly QueueFailure[];
}

/** Jobs to remove. */
export interface PurgeJobsRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Absent: all that are not locked. */
  readonly filter: JobFilter | null;
  /** The most jobs to remove, from 1. Absent: all that match the filter. */
  readonly maxJobs?: number;
  /** Only counts them. Default false. */
  readonly dryRun: boolean;
}

/** The outcome of a purge. */
export interface PurgeJobsResponse {
  /** Jobs that were removed, or would be. */
  readonly count: number;
  /** Partitions that did not answer. */
  readonly failures: readonly QueueFailure[];
}

/** A job to remove. */
export interface CancelJobRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** The job. */
  readonly job: JobPlace | null;
  /** As in AlterQueueRequest. */
  readonly queueId: string;
}

/** The outcome of a cancellation. */
export interface CancelJobResponse {
  /**
   * "cancelled"; "locked": a worker holds it; "not-found": it is done, or there is no such record.
   */
  readonly outcome: string;
}

/** A job to remove, or the jobs of a key. */
export interface CancelJobsRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** As in GetJobRequest. */
  readonly job: JobPlace | null;
  /**
   * In a queue with unique keys: names the key's newest job, and older ones that are still locked.
   */
  readonly key?: Uint8Array;
  /** As in GetJobRequest. */
  readonly partition?: number;
  /** Also cancels a job that a worker holds. See AbortedJob. Default false. */
  readonly abort: boolean;
  /** Only tells the outcome. Default false. */
  readonly dryRun: boolean;
  /** As in AlterQueueRequest. */
  readonly queueId: string;
}

/** The outcome of a cancellation. */
export interface CancelJobsResponse {
  /**
   * The first of "aborted", "cancelled", "locked" and "not-found" that is true of one of the jobs.
   */
  readonly outcome: string;
}

/** A job to look up. */
export interface GetJobRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** The job. It takes precedence over a key. */
  readonly job: JobPlace | null;
  /** In a queue with unique keys: names the key's newest job that is unfinished or dead. */
  readonly key?: Uint8Array;
  /** Looks for the key only in this partition. Absent: in all. */
  readonly partition?: number;
  /** Leaves out the record. Default false. */
  readonly withoutRecord: boolean;
}

/** What has become of a job. */
export interface GetJobResponse {
  /**
   * Absent when there never was such a job, or the key has none. A job that has left the queue has
   * only its place and the state "finished". Any other has attempts, its own or the queue's. The
   * record and the failure's message are left out unless the caller may call PeekJobs.
   */
  readonly job: QueuedJob | null;
  /** The topic of the job. */
  readonly topic: string;
  /** For a finished or dead job: as in EndedJobs. */
  readonly outcome: string;
}

/** Jobs at consecutive offsets to wait for. */
export interface AwaitedJobs {
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. 0: the default of 1. */
  readonly count: number;
}

/** Asks how jobs have ended. */
export interface WaitJobsRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** As in WorkOpen. */
  readonly queueId: string;
  /** Number of the partition. */
  readonly partition: number;
  /** 1 to 10,000 jobs, in any order. */
  readonly ranges: readonly AwaitedJobs[];
  /** Milliseconds to wait while none of the jobs has ended, as in TakeRequest. */
  readonly maxWaitMs: number;
  /**
   * A random id of at most 128 characters. A call ends the wait of an earlier one with the same id, so a
   * client can change its ranges without cancelling calls. Empty: the call ends no other.
   */
  readonly waiter: string;
}

/** The requested jobs that have ended. */
export interface WaitJobsResponse {
  /** By offset. Empty when the wait is over and all jobs are unfinished. */
  readonly ended: readonly EndedJobs[];
  /** The broker that leads the partition. Asking it saves a hop. */
  readonly leader: number;
}

/** Jobs at consecutive offsets that have ended in the same way. */
export interface EndedJobs {
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. */
  readonly count: number;
  /**
   * Only "done" is a success. The others are "dead"; "cancelled", also by a purge; "replaced" by a
   * job with the same key; "lost" with its record; "unknown", when the queue does not remember; and
   * "not-found", when there is no such record or its transaction was aborted.
   */
  readonly outcome: string;
  /**
   * The last failure of a dead job that is still in the queue. The message is as in GetJobResponse.
   */
  readonly failure: JobFailure | null;
}

/** A change of a queue to check. */
export interface ValidateQueueChangeRequest {
  /** Which of the fields of this choice is set; absent: none. */
  readonly change?:
    | "createQueue"
    | "alterQueue"
    | "deleteQueue";
  /** As in CreateQueue. */
  readonly createQueue?: CreateQueueRequest;
  /** As in AlterQueue. */
  readonly alterQueue?: AlterQueueRequest;
  /** As in DeleteQueue. */
  readonly deleteQueue?: DeleteQueueRequest;
}

/** What the change would answer. */
export interface ValidateQueueChangeResponse {
  /** The queue as it would be. Absent for a deletion. */
  readonly queue: QueueDescription | null;
  /**
   * For a creation: true if a queue of the topic was deleted, or may have been left out of a
   * restore. The records may then be finished jobs. Absent from brokers before 0.12.0.
   */
  readonly hasFormerQueues?: boolean;
}
