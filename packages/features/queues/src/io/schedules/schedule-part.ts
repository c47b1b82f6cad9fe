import { CodedError, PersistentMap, present } from "@stratalog/base";
import {
  checkLeader,
  type Chunks,
  type KeyedPart,
  type PartContext,
  type PartOwner,
} from "@stratalog/partition";
import type { Frame } from "@stratalog/raft-host";
import { type PartitionSchedules, scheduleKey } from "../../core/schedules/schedule.ts";
import { decodeScheduleCommand, isScheduleCommand } from "../../core/schedules/schedule-codec.ts";
import { ScheduleMarks } from "../../core/schedules/schedule-marks.ts";
import type {
  ScheduleQuery,
  ScheduleReport,
  ScheduleReports,
} from "../../ports/schedule-reports.ts";
import type { LeaderSchedule, ScheduleOptions } from "./leader-schedule.ts";
import { MarkWriter } from "./mark-writer.ts";
import { ScheduleLeaderState } from "./schedule-leader-state.ts";

const CHUNK = "marks";
const NO_SCHEDULES: PartitionSchedules = { revision: 0, schedules: PersistentMap.empty() };

/**
 * The schedules of one replica. Every replica keeps their marks; the leader computes their times
 * and adds their jobs. A partition that never had a schedule stores nothing and has no timer here.
 */
export class SchedulePart implements KeyedPart, ScheduleReports {
  readonly name = "schedules";
  readonly #context: PartContext;
  readonly #options: ScheduleOptions;
  #produce: PartOwner["produce"] | undefined;
  #settings = NO_SCHEDULES;
  #marks = new ScheduleMarks();
  /** Undefined before the first frame. */
  #saved: Chunks | "outdated" | undefined;
  #leader: ScheduleLeaderState | undefined;

  constructor(context: PartContext, options: ScheduleOptions) {
    this.#context = context;
    this.#options = options;
  }

  attach(replica: Pick<PartOwner, "produce">): void {
    this.#produce = this.#options.produce ?? ((request) => replica.produce(request));
  }

  update(settings: PartitionSchedules): void {
    this.#settings = settings;
    this.#leader?.update(settings);
    if (settings.schedules.size > 0) this.#lead();
  }

  maintain(): void {
    if (this.#settings.schedules.size > 0) this.#lead()?.wakeAll();
  }

  ownsCommand(payload: Uint8Array): boolean {
    return isScheduleCommand(payload);
  }

  applyCommand({ payload, index }: Frame): void {
    const change = decodeScheduleCommand(payload);
    this.#marks.apply(change, index);
    this.#saved = "outdated";
    if (change.type === "fence") this.#onApplied(change.revision);
    else if (change.type === "mark") this.#onApplied(change.mark.key);
  }

  wantsBatch(): boolean {
    return this.#marks.awaitsBatch;
  }

  applyBatch({ payload, index }: Frame): void {
    const mark = this.#marks.applyBatch(payload, index);
    this.#saved = "outdated";
    if (mark !== undefined) this.#onApplied(mark.key);
  }

  save(): Chunks | undefined {
    if (this.#saved === "outdated") this.#saved = new Map([[CHUNK, this.#marks.save()]]);
    return this.#saved;
  }

  restore(chunks: Chunks | undefined): void {
    this.dropProposed();
    this.#saved = chunks;
    this.#marks =
      chunks === undefined
        ? new ScheduleMarks()
        : ScheduleMarks.restore(present(chunks.get(CHUNK), "the marks of schedules"));
  }

  dropProposed(): void {
    this.#leader?.close();
    this.#leader = undefined;
  }

  async describe(
    queue: number,
    { revision, name }: ScheduleQuery,
  ): Promise<readonly ScheduleReport[]> {
    const { state } = this.#context;
    checkLeader(state, undefined);
    const leader = this.#lead();
    if (leader === undefined) {
      throw new CodedError("LEADER_NOT_AVAILABLE", `${state.name} is being taken over; retry`);
    }
    const asked =
      name === undefined
        ? ofQueue(leader, queue).map(({ definition }) => definition)
        : [{ queue, name }];
    await leader.catchUp(revision, asked.map(scheduleKey));
    if (name === undefined) {
      return ofQueue(leader, queue).map(({ definition, status }) => ({
        name: definition.name,
        status,
      }));
    }
    const key = scheduleKey({ queue, name });
    const usedTimes = leader.markOf(key)?.usedTimes;
    return [{ name, status: leader.schedules.get(key)?.status, usedTimes }];
  }

  failingCount(queue: number): number | undefined {
    const leaderSchedules = this.#leader === undefined ? [] : ofQueue(this.#leader, queue);
    return leaderSchedules.length === 0
      ? undefined
      : leaderSchedules.filter(({ failure }) => failure !== undefined).length;
  }

  /** Returns the leader's state, which is created on first use in each term. */
  #lead(): ScheduleLeaderState | undefined {
    if (this.#leader?.isCurrent === true) return this.#leader;
    this.dropProposed();
    const { state } = this.#context;
    // Until its own first entry is applied, a new leader may lack its predecessor's last marks.
    if (!state.isLeader || !state.replication.isLeaderReady) return undefined;
    const writer = new MarkWriter(this.#context, present(this.#produce, "the replica of a part"));
    this.#leader = new ScheduleLeaderState(this.#context, this.#options, this.#marks, writer);
    this.#leader.update(this.#settings);
    return this.#leader;
  }

  #onApplied(id: string | number): void {
    this.#leader?.writer.settle(id);
    this.#leader?.wake();
  }
}

function ofQueue(leader: ScheduleLeaderState, queue: number): readonly LeaderSchedule[] {
  return [...leader.schedules.values()].filter(({ definition }) => definition.queue === queue);
}
