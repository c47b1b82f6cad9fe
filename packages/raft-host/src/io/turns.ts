import type { Timers } from "@stratalog/base";
import type { Message, RoleName, StorageAppendMessage, Want } from "raft-ts";
import type { GroupWrite, GroupLogStorage } from "../ports/log-storage.ts";
import type { HostedGroup } from "./hosted-group.ts";
import type { Outbox } from "./outbox.ts";
import { WriteBatches } from "./write-batches.ts";

/** One group's work of a turn, between its `collect` and its `finish`. */
export interface Turn {
  readonly messages: readonly Message[];
  readonly wants: readonly Want[];
  readonly append: StorageAppendMessage | undefined;
  /**
   * The core's state when it made this turn's messages. The core may move on while a snapshot is
   * being stored.
   */
  readonly state: {
    readonly term: number;
    readonly role: RoleName;
    readonly leader: number;
    readonly commitIndex: number;
  };
  truncatedFrom: number | undefined;
}

export interface TurnsOptions {
  readonly storage: GroupLogStorage;
  readonly timers: Timers;
  readonly outbox: Outbox;
  /** Whether the group is still on this host. */
  readonly isHere: (group: HostedGroup) => boolean;
  /** Wakes the group if it hibernates, then calls `add`. Does nothing for a removed group. */
  readonly markDirty: (group: HostedGroup) => void;
}

/**
 * Rounds within one turn. Applying and messages to oneself cause more work at once; what remains
 * after these rounds waits for the next turn.
 */
const PASS_COUNT_MAX = 4;

/**
 * Runs the turns of a host. Any input only marks its group as dirty. At the end of the event loop's
 * turn all dirty groups are drained together: one storage write for all groups, then one batch per
 * peer and lane for all groups. Work that needs durable state waits for the completion of that
 * write. Created by `RaftHost`.
 */
export class Turns {
  readonly #options: TurnsOptions;
  readonly #batches: WriteBatches;
  #dirty = new Set<HostedGroup>();
  #isScheduled = false;
  #count = 0;

  constructor(options: TurnsOptions) {
    this.#options = options;
    this.#batches = new WriteBatches(options.storage, () => this.schedule());
  }

  /** Turns with any work. */
  get count(): number {
    return this.#count;
  }

  /** The group has work: it is drained when this turn ends. */
  add(group: HostedGroup): void {
    this.#dirty.add(group);
    this.schedule();
  }

  /** Requests a drain at the end of this turn. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.timers.endOfTurn(() => this.#drain());
  }

  /** Stores state that no message depends on: commit indexes and memberships. */
  writeStates(states: Iterable<readonly [HostedGroup, GroupWrite]>): void {
    for (const [group, write] of states) this.#batches.add(group, write, []);
    this.#batches.write();
  }

  /** Removes a group. Its writes in flight still complete. */
  drop(group: HostedGroup): void {
    this.#dirty.delete(group);
  }

  clear(): void {
    this.#dirty.clear();
  }

  /** Before a stop: resolves when no write is in flight, or when the storage gave up the rest. */
  async settle(): Promise<void> {
    const { storage } = this.#options;
    if (storage.settle === undefined) {
      await this.#batches.whenIdle();
      return;
    }
    await storage.settle();
    this.#batches.giveUp();
  }

  /** Resolves when no write of the group is in flight. */
  whenDone(group: HostedGroup): Promise<void> {
    return this.#batches.whenDone(group);
  }

  /**
   * The end of a turn: does the collected work of all groups together. Work that this causes is
   * done in the same turn, up to PASS_COUNT_MAX rounds.
   */
  #drain(): void {
    this.#count++;
    for (const { group, responses, isWrite } of this.#batches.takeDurable()) {
      // The group was removed meanwhile.
      if (!this.#options.isHere(group)) continue;
      if (isWrite) group.completeWrite();
      this.#respond(group, responses);
    }
    for (let pass = 0; pass < PASS_COUNT_MAX && this.#dirty.size > 0; pass++) this.#pass();
    this.#options.outbox.flush();
    this.#isScheduled = false;
    if (this.#dirty.size > 0 || this.#batches.hasDurable) this.schedule();
  }

  #pass(): void {
    const groups = this.#dirty;
    this.#dirty = new Set();
    const unblocked: { readonly group: HostedGroup; readonly responses: readonly Message[] }[] = [];
    for (const group of groups) {
      const work = group.collect();
      if (work === undefined) continue;
      if (work.write !== undefined) this.#batches.add(group, work.write, work.responses);
      else if (work.responses.length === 0) continue;
      else if (group.pendingWriteCount > 0) this.#batches.follow(group, work.responses);
      else unblocked.push({ group, responses: work.responses });
    }
    this.#batches.write();
    for (const group of groups) group.finish();
    for (const { group, responses } of unblocked) this.#respond(group, responses);
  }

  #respond(group: HostedGroup, responses: readonly Message[]): void {
    for (const response of responses) group.deliver(response);
    this.#options.markDirty(group);
  }
}
