import { decodeUtf8, present } from "@stratalog/base";
import type { PartitionSchedules, ScheduleDefinition } from "@stratalog/queues";
import { decodeScheduleCommand, isScheduleCommand } from "@stratalog/queues/testing";
import type { Frame } from "@stratalog/raft-host";
import { decodeBatch, SCHEDULE_AT_HEADER, SCHEDULE_NAME_HEADER } from "@stratalog/record-batch";
import { must } from "@stratalog/simulator";
import type { FaultTally, QueueCoverage } from "../coverage.ts";

interface FiringWorld {
  readonly coverage: QueueCoverage;
  readonly latestWallMs: number;
  tallyFaults(): FaultTally;
}

interface KnownDefinition extends ScheduleDefinition {
  readonly id: number;
  /** The newest metadata that had it. */
  readonly lastRevision: number;
}

/** A schedule's job in the committed log, and the state of the cluster at its commit. */
interface Firing {
  readonly definition: KnownDefinition;
  readonly timeMs: number;
  readonly faults: FaultTally;
}

/** No run is this long, so two times that are further apart show a jump of the clock. */
const JUMP_MS = 3_600_000;

/** Judges schedules by the committed records alone. It reads commands only for the coverage. */
export class FiringLedger {
  readonly #world: FiringWorld;
  /** By the id of the job, which every definition has for itself. */
  readonly #definitions = new Map<number, KnownDefinition>();
  /** By queue and name, across changes and removals. */
  readonly #firings = new Map<string, Firing[]>();
  #newestRevision = 0;
  #fencedRevision = 0;
  #lastIndex = 0;
  #isAnnounced = false;

  constructor(world: FiringWorld) {
    this.#world = world;
  }

  onDefined({ schedules, revision }: PartitionSchedules): void {
    this.#newestRevision = Math.max(this.#newestRevision, revision);
    for (const definition of schedules.values()) {
      const id = Number(textOf(definition.job.value));
      if (revision <= (this.#definitions.get(id)?.lastRevision ?? 0)) continue;
      this.#definitions.set(id, { ...definition, id, lastRevision: revision });
    }
  }

  /** A leader has promised that nothing fires by metadata before a revision. */
  onFenced(revision: number): void {
    this.#fencedRevision = Math.max(this.#fencedRevision, revision);
    this.#world.coverage.add("schedule fenced");
  }

  /** The time of a schedule's latest job, or 0. */
  lastTimeMs(definition: ScheduleDefinition): number {
    return this.#firings.get(labelOf(definition))?.at(-1)?.timeMs ?? 0;
  }

  commit({ index, kind, payload }: Frame): void {
    if (index <= this.#lastIndex || this.#definitions.size === 0) return;
    this.#lastIndex = index;
    const hasFired = kind === "data" && this.#readBatch(payload);
    if (this.#isAnnounced && !hasFired) this.#world.coverage.add("schedule announcement void");
    const isOwn = kind === "command" && isScheduleCommand(payload);
    this.#isAnnounced = isOwn && decodeScheduleCommand(payload).type === "announce";
  }

  /** Returns whether the batch has a schedule's job. */
  #readBatch(batch: Uint8Array): boolean {
    let hasFired = false;
    for (const { value, headers } of decodeBatch(batch)) {
      const definition = this.#definitions.get(Number(textOf(value)));
      if (definition === undefined) continue;
      const header = (name: string): string => textOf(headers.find((h) => h.key === name)?.value);
      must(header(SCHEDULE_NAME_HEADER) === definition.name, "a job names its schedule");
      this.#check(definition, Number(header(SCHEDULE_AT_HEADER)));
      hasFired = true;
    }
    return hasFired;
  }

  #check(definition: KnownDefinition, timeMs: number): void {
    const label = labelOf(definition);
    const what = `${label} at ${timeMs}`;
    const earlier = this.#firings.get(label) ?? [];
    must(!earlier.some((each) => each.timeMs === timeMs), `no scheduled time fires twice: ${what}`);
    must(timeMs <= this.#world.latestWallMs, `no scheduled time fires early: ${what}`);
    const isCurrent = definition.lastRevision >= this.#fencedRevision;
    must(isCurrent, `a confirmed change ends the old definition: ${what}`);
    const firing = { definition, timeMs, faults: this.#world.tallyFaults() };
    this.#firings.set(label, [...earlier, firing]);
    this.#cover(firing, earlier.at(-1) ?? firing);
  }

  #cover(firing: Firing, previous: Firing): void {
    const { coverage } = this.#world;
    const { definition, timeMs } = firing;
    const isRecreated = definition.createdRevision !== previous.definition.createdRevision;
    const cases = [
      ["by a cron pattern", definition.timing.type === "cron"],
      ["by stale metadata", definition.lastRevision < this.#newestRevision],
      ["after a change", definition.id !== previous.definition.id && !isRecreated],
      ["after its recreation", isRecreated],
      ["after a crash", firing.faults["a crash"] > previous.faults["a crash"]],
      ["after an election", firing.faults["an election"] > previous.faults["an election"]],
      ["after a replica move", firing.faults["a replica move"] > previous.faults["a replica move"]],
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
