import { decodeUtf8, present } from "@stratalog/base";
import type { ScheduleDefinition } from "@stratalog/queues";
import { decodeScheduleCommand, isScheduleCommand } from "@stratalog/queues/testing";
import type { Frame } from "@stratalog/raft-host";
import { decodeBatch, SCHEDULE_AT_HEADER, SCHEDULE_NAME_HEADER } from "@stratalog/record-batch";
import { must } from "../../raft/violation.ts";
import type { QueueWorld } from "../queue-world.ts";

/** A schedule's job in the committed log, and the state of the cluster at its commit. */
interface Firing {
  readonly definition: ScheduleDefinition;
  readonly timeMs: number;
  readonly term: number;
  readonly bootCount: number;
  readonly moveCount: number;
}

/** No run is this long, so two times that are further apart show a jump of the clock. */
const JUMP_MS = 3_600_000;

/** Judges schedules by the committed records alone. It reads commands only for the coverage. */
export class FiringLedger {
  readonly #world: QueueWorld;
  /** By the id of the job, which every definition has for itself. */
  readonly #definitions = new Map<number, ScheduleDefinition>();
  readonly #fenced = new Set<ScheduleDefinition>();
  /** By queue and name, across changes and removals. */
  readonly #firings = new Map<string, Firing[]>();
  #lastIndex = 0;
  #isAnnounced = false;

  constructor(world: QueueWorld) {
    this.#world = world;
  }

  onDefined(jobId: number, definition: ScheduleDefinition): void {
    this.#definitions.set(jobId, definition);
  }

  /** A leader has confirmed the change or the removal that ended a definition. */
  onFenced(definition: ScheduleDefinition): void {
    this.#fenced.add(definition);
    this.#world.coverage.add("schedule fenced");
  }

  /** Whether a definition's latest job is for a time between `sinceMs` and now. */
  hasFiredSince(definition: ScheduleDefinition, sinceMs: number): boolean {
    const last = this.#firings.get(labelOf(definition))?.at(-1);
    const nowMs = this.#world.cluster.kernel.wallMs();
    return last?.definition === definition && last.timeMs > sinceMs && last.timeMs <= nowMs;
  }

  commit({ index, kind, payload, term }: Frame): void {
    if (index <= this.#lastIndex || this.#definitions.size === 0) return;
    this.#lastIndex = index;
    const hasFired = kind === "data" && this.#readBatch(payload, term);
    if (this.#isAnnounced && !hasFired) this.#world.coverage.add("schedule announcement void");
    const isOwn = kind === "command" && isScheduleCommand(payload);
    this.#isAnnounced = isOwn && decodeScheduleCommand(payload).type === "announce";
  }

  /** Returns whether the batch has a schedule's job. */
  #readBatch(batch: Uint8Array, term: number): boolean {
    let hasFired = false;
    for (const { value, headers } of decodeBatch(batch)) {
      const definition = this.#definitions.get(Number(textOf(value)));
      if (definition === undefined) continue;
      const header = (name: string): string => textOf(headers.find((h) => h.key === name)?.value);
      must(header(SCHEDULE_NAME_HEADER) === definition.name, "a job names its schedule");
      this.#check(definition, Number(header(SCHEDULE_AT_HEADER)), term);
      hasFired = true;
    }
    return hasFired;
  }

  #check(definition: ScheduleDefinition, timeMs: number, term: number): void {
    const { cluster, jobs } = this.#world;
    const label = labelOf(definition);
    const what = `${label} at ${timeMs}`;
    const earlier = this.#firings.get(label) ?? [];
    cluster.kernel.note(`fired ${what}`);
    must(!earlier.some((each) => each.timeMs === timeMs), `no scheduled time fires twice: ${what}`);
    must(timeMs <= jobs.clocks.latestMs, `no scheduled time fires early: ${what}`);
    must(!this.#fenced.has(definition), `a confirmed change ends the old definition: ${what}`);
    const bootCount = cluster.members.reduce((sum, { node }) => sum + node.runNumber, 0);
    const moveCount = cluster.ledger().placements.settledCount;
    const firing = { definition, timeMs, term, bootCount, moveCount };
    this.#firings.set(label, [...earlier, firing]);
    this.#cover(firing, earlier.at(-1) ?? firing);
  }

  #cover(firing: Firing, previous: Firing): void {
    const { coverage, topic } = this.#world;
    const { definition, timeMs } = firing;
    const isRecreated = definition.createdRevision !== previous.definition.createdRevision;
    const cases = [
      ["by a cron pattern", definition.timing.type === "cron"],
      ["by stale metadata", !topic.newest.schedules.includes(definition)],
      ["after a change", definition !== previous.definition && !isRecreated],
      ["after its recreation", isRecreated],
      ["after a crash", firing.bootCount > previous.bootCount],
      ["after an election", firing.term > previous.term],
      ["after a replica move", firing.moveCount > previous.moveCount],
      ["after a jump ahead", timeMs > previous.timeMs + JUMP_MS],
      ["after a jump back", timeMs < previous.timeMs - JUMP_MS],
    ] as const;
    coverage.add("schedule fired");
    for (const [name, isCase] of cases) if (isCase) coverage.add(`schedule fired ${name}`);
  }
}

function labelOf({ queue, name }: ScheduleDefinition): string {
  return `${name} of queue ${queue}`;
}

function textOf(bytes: Uint8Array | null | undefined): string {
  return decodeUtf8(present(bytes ?? undefined, "a field of a job's record"));
}
