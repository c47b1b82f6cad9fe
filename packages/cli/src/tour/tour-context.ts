import { CodedError, machineClock, machineTimers, sleep } from "@stratalog/base";
import type { GroupDescription, Producer, Stratalog } from "@stratalog/client";
import type { History } from "../history/history.ts";
import type { OrderGenerator } from "../orders/order-generator.ts";
import type { AckLedger } from "./ack-ledger.ts";
import type { DeliveryLedger } from "./delivery-ledger.ts";
import type { TourReport } from "./tour-report.ts";

/** The cluster that the tour runs on. */
export interface TourCluster {
  readonly brokerIds: readonly number[];
  /** A client with a name of its own. The owner of the cluster closes it after the tour. */
  connect(clientId: string): Stratalog;
  /** `kill -9`; resolves when the broker is gone. */
  kill(id: number): Promise<void>;
  /** Starts the broker again over its data; resolves when it is ready. */
  restart(id: number): Promise<void>;
}

/** Names and sizes of one tour. */
export interface TourPlan {
  readonly ordersTopic: string;
  readonly historyTopic: string;
  readonly group: string;
  readonly queue: string;
  readonly partitionCount: number;
  readonly orderCount: number;
  /** Orders a second while a broker is killed. */
  readonly loadPerSecond: number;
  /** Where `stepHistory` writes the file trees that it has rebuilt. */
  readonly treeFolder: string;
  readonly history: History;
}

/** Everything that the steps share. */
export interface TourContext {
  readonly log: Stratalog;
  readonly producer: Producer;
  readonly cluster: TourCluster;
  readonly plan: TourPlan;
  readonly report: TourReport;
  readonly generator: OrderGenerator;
  readonly acks: AckLedger;
  readonly deliveries: DeliveryLedger;
  readonly signal: AbortSignal;
  /** When the command started, on the monotonic clock. */
  readonly startMs: number;
}

/** The tour's group; undefined until its first member has created it. */
export async function tourGroup({
  log,
  plan,
}: Pick<TourContext, "log" | "plan">): Promise<GroupDescription | undefined> {
  try {
    return await log.admin().describeGroup(plan.group);
  } catch (error) {
    if (CodedError.is(error) && error.code === "GROUP_NOT_FOUND") return undefined;
    throw error;
  }
}

const POLL_MS = 20;

/** A condition to wait for. */
export interface Wait {
  readonly what: string;
  readonly timeoutMs: number;
  /** The progress so far, for the message of a timeout. */
  readonly state?: () => string | Promise<string>;
}

/** Polls `check` until it returns a value. Errors: REQUEST_TIMED_OUT, which names the condition. */
export async function until<T>(
  { signal }: Pick<TourContext, "signal">,
  wait: Wait,
  check: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const deadlineMs = machineClock.monotonicMs() + wait.timeoutMs;
  for (;;) {
    const answer = await check();
    if (answer !== undefined) return answer;
    if (machineClock.monotonicMs() > deadlineMs) {
      const limit = `${wait.timeoutMs / 1000} s`;
      const state = wait.state === undefined ? "" : `: ${await wait.state()}`;
      throw new CodedError(
        "REQUEST_TIMED_OUT",
        `the tour waited ${limit} for ${wait.what}${state}`,
      );
    }
    await sleep(machineTimers, POLL_MS, signal);
  }
}
