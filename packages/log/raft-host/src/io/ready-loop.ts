import type { Timers } from "@stratalog/base";
import type { Message } from "raft-ts";
import type { GroupWrite, GroupLogStorage } from "../ports/log-storage.ts";
import type { HostedGroup } from "./hosted-group.ts";
import type { Outbox } from "./outbox.ts";
import { WriteBatches } from "./write-batches.ts";

export interface ReadyLoopOptions {
  readonly storage: GroupLogStorage;
  readonly timers: Timers;
  readonly outbox: Outbox;
  readonly onDurable: (() => void) | undefined;
  /** Whether the group is still on this host. */
  readonly isHere: (group: HostedGroup) => boolean;
  /** Wakes the group if it hibernates, then calls `add`. Does nothing for a removed group. */
  readonly markDirty: (group: HostedGroup) => void;
}

/**
 * A pass can make groups dirty again, for example by a replica's message to itself. This limit
 * keeps such work from blocking the event loop.
 */
const PASS_COUNT_MAX = 4;

/**
 * Batches the work of a host's Raft groups per turn (one iteration of the event loop).
 *
 * A group that has work is dirty. At the end of the turn, one drain works off the dirty groups in a
 * few passes. Each pass makes one storage write for all its groups. A group's `responses` are
 * messages that promise stored state, such as a vote: they are held back until the group's writes
 * are durable.
 */
export class ReadyLoop {
  readonly #options: ReadyLoopOptions;
  readonly #batches: WriteBatches;
  #dirty = new Set<HostedGroup>();
  #isScheduled = false;
  #count = 0;

  constructor(options: ReadyLoopOptions) {
    this.#options = options;
    this.#batches = new WriteBatches(options.storage, () => this.schedule());
  }

  /** Number of drains so far. */
  get count(): number {
    return this.#count;
  }

  /** Marks a group as dirty. */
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

  /** Stores a membership. No message depends on it. */
  writeState(group: HostedGroup, write: GroupWrite): void {
    this.#batches.add(group, write, []);
    this.#batches.write();
  }

  /** Stores the commit indexes that changed without another write. That wakes no group. */
  writeCommits(groups: readonly HostedGroup[]): void {
    for (const group of groups) {
      const write = group.takeCommitWrite();
      if (write !== undefined) this.#batches.addHint(group, write);
    }
    this.#batches.write();
  }

  /** Removes a group. Its writes in flight still complete. */
  drop(group: HostedGroup): void {
    this.#dirty.delete(group);
  }

  clear(): void {
    this.#dirty.clear();
  }

  /**
   * Called before the host stops. Resolves when every write is durable or abandoned. Only a storage
   * with a `drain` method abandons writes, for example those that wait for disk space.
   */
  async drain(): Promise<void> {
    const { storage } = this.#options;
    if (storage.drain === undefined) {
      await this.#batches.whenIdle();
      return;
    }
    await storage.drain();
    this.#batches.giveUp();
  }

  /** Resolves when no write of the group is in flight. */
  whenDone(group: HostedGroup): Promise<void> {
    return this.#batches.whenDone(group);
  }

  /**
   * Releases the responses whose writes became durable, runs the passes, and sends the messages.
   * Groups that are still dirty after the last pass wait for the next turn.
   */
  #drain(): void {
    this.#count++;
    if (this.#batches.hasDurable) this.#options.onDurable?.();
    for (const { group, responses, isWrite } of this.#batches.takeDurable()) {
      // The group was removed meanwhile.
      if (!this.#options.isHere(group)) continue;
      if (isWrite) group.completeWrite();
      if (isWrite || responses.length > 0) this.#respond(group, responses);
    }
    for (let pass = 0; pass < PASS_COUNT_MAX && this.#dirty.size > 0; pass++) this.#pass();
    this.#options.outbox.flush();
    this.#isScheduled = false;
    if (this.#dirty.size > 0 || this.#batches.hasDurable) this.schedule();
  }

  /** Hands the writes of all dirty groups to the storage, then lets each group apply and send. */
  #pass(): void {
    const groups = this.#dirty;
    this.#dirty = new Set();
    const unblocked: { readonly group: HostedGroup; readonly responses: readonly Message[] }[] = [];
    for (const group of groups) {
      const work = group.collect();
      if (work === undefined) continue;
      // Responses wait for their own write. Without one, they wait for the group's earlier writes.
      // If none is in flight either, they are released at the end of this pass.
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
