import { SCHEDULE_LIMITS } from "@stratalog/metadata";
import type { OtherLimit, Proof } from "./limit.ts";

const COUNTS: Proof = {
  file: "packages/cores/metadata/src/core/commands/change-schedule.test.ts",
  claim: "can be replaced but not added at a limit",
};
const REQUEST: Proof = {
  file: "packages/server/services/src/schedules/schedule-service.test.ts",
  claim: "is refused with the reason",
};

function row(
  what: string,
  bound: number | string,
  proof: Proof,
  beyond = "INVALID_REQUEST",
): OtherLimit {
  return { what, bound: bound.toLocaleString("en-US"), beyond, proof };
}

const { jobBytes, clusterJobBytes } = SCHEDULE_LIMITS;

/** The limits of schedules. Each names the test that proves it. */
export const SCHEDULE_ROWS: readonly OtherLimit[] = [
  row("schedules of a queue", SCHEDULE_LIMITS.perQueue, COUNTS),
  row("schedules of a cluster", SCHEDULE_LIMITS.perCluster, COUNTS),
  row("name of a schedule", `${SCHEDULE_LIMITS.nameBytes} bytes`, REQUEST),
  row("cron pattern", `${SCHEDULE_LIMITS.cronLength} characters`, REQUEST),
  row("interval of a schedule", "366 days, and at least 1 s", REQUEST),
  row("headers of a schedule's job", SCHEDULE_LIMITS.headers, REQUEST),
  row(
    "key, value and headers of a schedule's job",
    `${jobBytes / 1024} KiB`,
    REQUEST,
    "MESSAGE_TOO_LARGE",
  ),
  row("jobs of all schedules of a cluster", `${clusterJobBytes / 1024 ** 2} MiB`, COUNTS),
];
