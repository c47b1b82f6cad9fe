import { type Clock, machineTime, sleep } from "@stratalog/base";
import type { ScheduleProbe } from "@stratalog/broker";

/** One `advance` stops this often for a schedule. That covers a year of daily runs. */
const STOPS_MAX = 400;
/** Waits are counted in polls and not in time, so that they grow when the machine is busy. */
const POLL_MS = 2;
const JOB_POLLS = 500;
const ELECTION_POLLS = 7_000;
/** Each `advance` renews a wait by this much, because the test may just have unblocked a handler. */
const RENEWED_POLLS = 25;

/**
 * Keeps the virtual clock from outrunning schedules. The clock stops at each scheduled time until
 * the job has run. Otherwise a jump would look like an outage, or like a job that takes days.
 */
export class SchedulePacer {
  readonly #clock: Clock;
  readonly #probe: () => Promise<readonly ScheduleProbe[]>;
  /** By schedule: what it is waiting for. A job that is stuck holds up the clock only once. */
  readonly #waits = new Map<string, { readonly reason: string; pollsLeft: number }>();
  /** By schedule: the stops of the current `advance`. */
  readonly #stops = new Map<string, Set<number>>();
  readonly #warned = new Set<string>();

  /** `probe` asks all brokers. */
  constructor(clock: Clock, probe: () => Promise<readonly ScheduleProbe[]>) {
    this.#clock = clock;
    this.#probe = probe;
  }

  /** Begins an `advance`. */
  begin(): void {
    this.#stops.clear();
    for (const wait of this.#waits.values())
      wait.pollsLeft = Math.max(wait.pollsLeft, RENEWED_POLLS);
  }

  /** Waits for the jobs that are due. Resolves with the time of the next stop, or Infinity. */
  async settle(): Promise<number> {
    // The clock keeps ticking, so the jobs of frequent schedules may overlap without an end.
    for (let polls = 0; ; polls++) {
      const schedules = leadersFirst(await this.#probe()).filter((each) => this.#follows(each));
      const nowMs = this.#clock.wallMs();
      const busy = schedules.filter((each) => this.#waitsFor(each, nowMs));
      if (busy.length === 0 || polls >= ELECTION_POLLS) {
        return Math.min(...schedules.map((each) => this.#nextStop(each, nowMs)));
      }
      await sleep(machineTime.timers, POLL_MS);
    }
  }

  #follows({ id, name, queue }: ScheduleProbe): boolean {
    // The last entry is the stop that lies ahead.
    if ((this.#stops.get(id)?.size ?? 0) <= STOPS_MAX + 1) return true;
    if (this.#warned.has(id)) return false;
    this.#warned.add(id);
    warn(
      `schedule ${name} of queue ${queue} is due more than ${STOPS_MAX} times in one advance, ` +
        "so most of its later times are missed; advance in smaller steps to run them all",
    );
    return false;
  }

  #waitsFor(schedule: ScheduleProbe, nowMs: number): boolean {
    const { id, isLed } = schedule;
    const reason = reasonToWait(schedule, nowMs);
    if (reason === undefined) {
      this.#waits.delete(id);
      return false;
    }
    const known = this.#waits.get(id);
    const wait =
      known?.reason === reason ? known : { reason, pollsLeft: isLed ? JOB_POLLS : ELECTION_POLLS };
    this.#waits.set(id, wait);
    return wait.pollsLeft-- > 0;
  }

  /** A job's own time is in the future while it waits for a retry. */
  #nextStop({ id, nextMs = Infinity, job }: ScheduleProbe, nowMs: number): number {
    const stopMs = Math.min(...[nextMs, job?.timeMs ?? Infinity].filter((ms) => ms > nowMs));
    this.#stops.getOrInsert(id, new Set()).add(stopMs);
    return stopMs;
  }
}

/** One probe for each schedule: that of its leader, if it has one. */
function leadersFirst(probes: readonly ScheduleProbe[]): readonly ScheduleProbe[] {
  const byId = new Map<string, ScheduleProbe>();
  for (const probe of probes) if (probe.isLed || !byId.has(probe.id)) byId.set(probe.id, probe);
  return [...byId.values()];
}

function reasonToWait({ isLed, job, nextMs }: ScheduleProbe, nowMs: number): string | undefined {
  if (!isLed) return "an election";
  // A time that is due waits for this job, so only the job is a reason.
  if (job !== undefined)
    return job.timeMs <= nowMs ? `job ${job.offset}, attempt ${job.failedCount + 1}` : undefined;
  return nextMs !== undefined && nextMs <= nowMs ? `the time ${nextMs}` : undefined;
}

/** Writes to stderr, as the SDK does without a logger. */
function warn(text: string): void {
  process.stderr.write(`stratalog: ${text}\n`);
}
