import { assert, present } from "@stratalog/base";
import type { Environment } from "@stratalog/broker";
import type { TopicImage } from "@stratalog/metadata";
import { PartitionReplica } from "@stratalog/partition";
import type { PartitionQueues } from "@stratalog/queues";
import { isQueueCommand, readChanges } from "@stratalog/queues/testing";
import type { Frame, GroupListener } from "@stratalog/raft-host";
import { followSchedules } from "@stratalog/services";
import type { SimulatedMachine } from "../simulated-machine.ts";
import { checkedQueues } from "./checked-queues.ts";
import { overriding } from "./overriding.ts";
import { JOBS_TOPIC } from "./queue-shape.ts";
import type { QueueWorld } from "./queue-world.ts";
import { ReplicaStates } from "./rules/replica-states.ts";

type Opener = Parameters<NonNullable<Environment["wrapPartitions"]>>[0];
type OpenerOptions = Parameters<Opener>[0];
type Hosted = Awaited<ReturnType<ReturnType<Opener>>>;

interface Opened {
  readonly machine: SimulatedMachine;
  readonly runNumber: number;
  readonly replica: PartitionReplica;
  readonly queues: PartitionQueues;
  /** The metadata that the replica acts on. */
  topic: TopicImage;
}

/** A comparison costs as much as many events, so only some states get one. */
const COMPARE_EVERY = 40;
const INFLATE_MS_MAX = 30;
const STALE_MS_MAX = 3_000;

/** Shows the ledgers what the brokers' replicas of the jobs' partition apply and answer. */
export class QueueReplicas {
  readonly states: ReplicaStates;
  readonly #run: QueueWorld;
  /** By broker. */
  readonly #opened = new Map<number, Opened>();

  constructor(run: QueueWorld) {
    this.#run = run;
    this.states = new ReplicaStates(run.jobs);
    for (const machine of run.world.cluster.machines) {
      machine.wrapPartitions = (opener) => (options) => async (place) => {
        if (place.topic.name !== JOBS_TOPIC) return await opener(options)(place);
        this.#onImage(place.topic);
        const hosted = await opener(this.#optionsFor(machine, options))(place);
        return this.#observe(machine, hosted, place.topic);
      };
    }
  }

  get running(): readonly Opened[] {
    return [...this.#opened.values()].filter(({ machine: { node }, runNumber }) => {
      return node.runNumber === runNumber && node.state === "running";
    });
  }

  get leader(): Opened | undefined {
    return this.running.find(({ replica }) => replica.isLeader);
  }

  #optionsFor({ id, node }: SimulatedMachine, options: OpenerOptions): OpenerOptions {
    const run = this.#run;
    const { world, coverage, shape } = run;
    return {
      ...options,
      limits: { snapshotFrames: 20 },
      clock: run.clocks.watch(options.clock, () => this.#opened.get(id)?.replica.isLeader === true),
      queues: {
        ...options.queues,
        limits: shape.limits,
        inflate: async (batch) => {
          await new Promise<void>((resolve) => {
            node.schedule(world.dice.below(INFLATE_MS_MAX), resolve);
          });
          return await options.queues.inflate(batch);
        },
        onTimes: (_queue, outcome) => {
          if (outcome !== "added") return coverage.add(`schedule ${outcome} a time`);
          if (world.dice.oneIn(2)) run.jumpClock(id);
          world.step({ name: "firing", brokers: [id] });
        },
      },
    };
  }

  #observe(machine: SimulatedMachine, hosted: Hosted, topic: TopicImage): Hosted {
    const run = this.#run;
    const { service: replica, queues, schedules } = hosted;
    assert(replica instanceof PartitionReplica && queues !== undefined, "a replica has queues");
    const reports = present(schedules, "schedules");
    const opened = { machine, runNumber: machine.node.runNumber, replica, queues, topic };
    if (replica.appliedIndex > 0) run.coverage.add("restart from a snapshot");
    return {
      ...hosted,
      listener: this.#listenerOf(opened, hosted),
      updateTopic: this.#lateUpdates(opened, hosted),
      queues: checkedQueues(run, opened),
      schedules: overriding(reports, {
        describe: async (queue, query) => {
          const described = await reports.describe(queue, query);
          run.firings.onFenced(query.revision);
          return described;
        },
      }),
      attach: (group) => {
        this.#opened.set(machine.id, opened);
        hosted.attach(group);
      },
      close: (reason) => {
        if (reason === "deleted") run.moveCount++;
        this.#opened.delete(machine.id);
        return hosted.close(reason);
      },
    };
  }

  #listenerOf({ replica, machine }: Opened, hosted: Hosted): GroupListener {
    const run = this.#run;
    let appliedCount = 0;
    return overriding(replica, {
      onCommitted: (frames) => {
        for (const frame of frames) run.judge(() => this.#commit(frame));
        replica.onCommitted(frames);
        if (appliedCount++ % COMPARE_EVERY === 0) run.judge(() => this.states.check(replica));
      },
      onRole: (change) => {
        replica.onRole(change);
        if (change.role !== "leader") return;
        run.coverage.add("leader elected");
        // A tick rarely falls into the short time in which a new leader has not applied its log.
        machine.node.schedule(0, () => replica.isLeader && hosted.maintain?.());
      },
      onSnapshot: (snapshot) => {
        run.coverage.add("snapshot installed");
        return replica.onSnapshot(snapshot);
      },
    });
  }

  #commit(frame: Frame): void {
    const { jobs, firings, world } = this.#run;
    const { index, term, kind, payload } = frame;
    if (index > jobs.lastIndex && kind === "command" && isQueueCommand(payload)) {
      world.cluster.note(`entry ${index} of term ${term}: ${JSON.stringify(readChanges(payload))}`);
    }
    jobs.commit(frame);
    firings.commit(frame);
  }

  /** A follower sometimes gets its metadata late, and may be the leader by then. */
  #lateUpdates(opened: Opened, hosted: Hosted): (topic: TopicImage) => void {
    const { world, coverage } = this.#run;
    let pending: TopicImage | undefined;
    const update = (): void => {
      if (pending === undefined || this.#opened.get(opened.machine.id) !== opened) return;
      [opened.topic, pending] = [pending, undefined];
      hosted.updateTopic?.(opened.topic);
    };
    return (topic) => {
      const isWaiting = pending !== undefined;
      pending = topic;
      this.#onImage(topic);
      if (!world.isStormy) return update();
      if (isWaiting) return;
      if (opened.replica.isLeader || !world.dice.oneIn(3)) return update();
      opened.machine.node.schedule(world.dice.below(STALE_MS_MAX), () => {
        if (opened.replica.isLeader) coverage.add("metadata late");
        update();
      });
    };
  }

  #onImage(topic: TopicImage): void {
    this.#run.topic.onImage(topic);
    this.#run.firings.onDefined(followSchedules(0)(topic));
  }
}
