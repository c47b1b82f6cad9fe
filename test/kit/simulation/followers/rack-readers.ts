import { CodedError, decodeUtf8 } from "@stratalog/base";
import { string } from "@stratalog/client";
import { type ConsumePush, fromWireError } from "@stratalog/protocol";
import { decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { must, type SimNode } from "@stratalog/simulator";
import type { Caller } from "../runner/client-routes.ts";
import type { ClientProcess } from "../runner/client-process.ts";
import type { ClientSlot } from "../runner/client-slot.ts";
import type { Simulation } from "../runner/simulation.ts";
import type { World } from "../runner/world.ts";

/** The topic that the readers read. */
export const READ_TOPIC = "events";
const PARTITIONS = [0, 1];
const RESTART_ODDS = 15;
const STALL_ODDS = 20;
const STALL_MS = 300;

/** One instance of a reader. Its maps go from a value to the broker that has sent it. */
interface RackReader {
  readonly instance: string;
  /** The broker in its rack. */
  readonly home: number;
  readonly pushed: Map<string, number>;
  readonly delivered: Map<string, number | undefined>;
}

/** Each broker has a rack of its own. */
export function rackOfBroker(id: number): string {
  return `rack-${id}`;
}

/** A reader in each rack, and the rules for what brokers push to them. */
export class RackReaders {
  readonly slots: readonly ClientSlot[];
  readonly #world: World;
  readonly #trims: boolean;
  readonly #readers = new Map<SimNode, RackReader>();
  /** The furthest position of any reader in each partition. */
  readonly #furthest = PARTITIONS.map(() => 0);

  constructor(simulation: Simulation, trims: boolean) {
    this.#world = simulation.world;
    this.#trims = trims;
    simulation.network.onPush = (caller, broker, push) => this.#checkPush(caller, broker, push);
    this.slots = this.#world.cluster.machines.map(({ id }) =>
      simulation.reader(`reader-${id}`, (process) => this.#read(process, id)),
    );
  }

  get running(): readonly RackReader[] {
    return [...this.#readers].flatMap(([node, reader]) => (node.state === "down" ? [] : reader));
  }

  /** Whether a broker has an open replica of a partition, and does not lead it. */
  follows(broker: number, partition: number): boolean {
    const finder = this.#world.cluster.machine(broker).services?.finder;
    try {
      return finder?.find({ topic: READ_TOPIC, partition }, "fetch", ANONYMOUS).isLeader === false;
    } catch (error) {
      if (!CodedError.is(error)) throw error;
      return false;
    }
  }

  /** Reads until an offset is out of range, so that no reset can excuse a skipped record. */
  async #read(process: ClientProcess, home: number): Promise<void> {
    const { world, instance: reader } = process;
    const own: RackReader = { instance: reader, home, pushed: new Map(), delivered: new Map() };
    this.#readers.set(process.node, own);
    // A reader that takes over from another rack, as in a group, may be ahead of its follower.
    const offsets = world.dice.pick([[...this.#furthest], PARTITIONS.map(() => 0), undefined]);
    const assign = PARTITIONS.map((partition) => {
      const place = { topic: READ_TOPIC, partition };
      const offset = offsets?.[partition];
      if (offset !== undefined) world.record({ type: "seek", reader, ...place, offset });
      return { ...place, offset: offset ?? ("earliest" as const) };
    });
    const log = process.sdk({ rack: rackOfBroker(home) });
    const options = { value: string, bufferBytes: world.dice.pick([1_024, 65_536]) };
    const from =
      offsets === undefined ? "earliest" : { offsets: Object.fromEntries(offsets.entries()) };
    const records = world.dice.oneIn(3)
      ? log.replay({ topic: READ_TOPIC, from, follow: true, ...options })
      : log.consumer({ assign, autoOffsetReset: "none", ...options });
    for await (const record of records) {
      const { topic, partition } = record;
      const [offset, value] = [Number(record.offset), record.value ?? ""];
      world.record({ type: "read", reader, topic, partition, offset, value, atMs: world.nowMs });
      own.delivered.set(value, own.pushed.get(value));
      this.#furthest[partition] = Math.max(this.#furthest[partition] ?? 0, offset + 1);
      if (world.isStormy && own.pushed.get(value) === home && this.follows(home, partition)) {
        this.#world.coverage.add("read from a follower during faults");
      }
      if (world.isStormy && world.dice.oneIn(RESTART_ODDS)) return;
      // A slow reader has unread batches, or no credit, when it changes its broker.
      if (world.isStormy && world.dice.oneIn(STALL_ODDS)) await process.sleep(STALL_MS);
    }
  }

  #checkPush({ name: client, node }: Caller, broker: number, push: ConsumePush): void {
    const reader = this.#readers.get(node);
    const step = (name: string, brokers: readonly number[]): void => {
      this.#world.cluster.note(`${name}: broker ${brokers.join(" to ")}, ${reader?.instance}`);
      this.#world.coverage.add(name);
      this.#world.step({ name, brokers, client });
    };
    if (push.error !== null) {
      const { code, message, details } = fromWireError(push.error);
      if (code === "NOT_LEADER") step("sent to the leader", [broker]);
      if (code !== "OFFSET_OUT_OF_RANGE") return;
      // Readers ask only for committed offsets, so only a deletion puts one out of range.
      const isDeleted = Number(details["offset"]) < Number(details["logStartOffset"]);
      must(isDeleted && this.#trims, `broker ${broker} resets ${client}: ${message}`);
      return this.#world.coverage.add("overtaken by retention");
    }
    if (push.readReplica) step("sent to a follower", [broker, push.readReplica]);
    for (const { offset, value } of push.batches.flatMap((batch) => [...decodeBatch(batch)])) {
      // With three replicas an uncommitted record on a follower is rarely lost, so the history
      // alone would seldom show this.
      must(offset < push.highWatermark, `broker ${broker} sends the uncommitted offset ${offset}`);
      reader?.pushed.set(decodeUtf8(value ?? new Uint8Array(0)), broker);
    }
    if (push.batches.length > 0) this.#world.step({ name: "push", brokers: [broker], client });
  }
}
