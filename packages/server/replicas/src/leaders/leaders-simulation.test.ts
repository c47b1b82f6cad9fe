import { type BrokerId, brokerId, type GroupNumber, SeededRandom } from "@stratalog/base";
import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { type AwayGroup, LeaderReturns } from "./leader-returns.ts";
import { type BrokerReadiness, StableBrokers } from "./stable-brokers.ts";

const STABLE_AFTER_MS = 30_000;
const SECOND_MS = 1_000;
const GROUPS = 24;
const TROUBLE_SECONDS = 900;
/** Longest wait of a broker that was lost often, and one second for each group. */
const CALM_SECONDS = 32 * 30 + 60 + GROUPS;

interface Machine {
  readonly id: BrokerId;
  state: BrokerReadiness["state"];
  starts: number;
  /** Second at which it is ready again. */
  backAt: number;
  stable: StableBrokers;
  returns: LeaderReturns;
}

interface Group {
  readonly group: GroupNumber;
  readonly replicas: readonly BrokerId[];
  term: number;
  leader: Machine | undefined;
}

/** Brokers that lead, stop, crash and fill up by a seed. Elections and transfers take no time. */
class Model {
  readonly random: SeededRandom;
  readonly machines: readonly Machine[];
  readonly groups: readonly Group[];
  transfers = 0;
  #second = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    const count = 3 + this.random.below(3);
    this.machines = Array.from({ length: count }, (_, at): Machine => {
      const cores = this.#cores();
      return { id: brokerId(at + 1), state: "ready", starts: 1, backAt: 0, ...cores };
    });
    this.groups = Array.from({ length: GROUPS }, (_, at) => {
      const factor = at % 4 === 0 ? 1 : 3;
      const replicas = Array.from({ length: factor }, (__, n) => brokerId(((at + n) % count) + 1));
      return { group: (at + 1) as GroupNumber, replicas, term: 0, leader: undefined };
    });
  }

  /** One second: faults if there are any, elections, and at most one transfer by each broker. */
  step(hasTrouble: boolean): void {
    this.#second++;
    for (const machine of this.machines) {
      if (machine.state !== "ready" && this.#second >= machine.backAt) machine.state = "ready";
      else if (hasTrouble && machine.state === "ready" && this.random.below(120) === 0) {
        this.#disturb(machine);
      }
    }
    for (const group of this.groups) {
      if (group.leader?.state === "ready") continue;
      const able = this.machines.filter(
        ({ id, state }) => group.replicas.includes(id) && state === "ready",
      );
      group.leader = able[this.random.below(Math.max(1, able.length))];
      group.term++;
    }
    for (const machine of this.machines) if (machine.state === "ready") this.#balance(machine);
  }

  get misplaced(): number {
    return this.groups.filter(({ leader, replicas }) => leader?.id !== replicas[0]).length;
  }

  #disturb(machine: Machine): void {
    machine.state = this.random.below(2) === 0 ? "lost" : "resting";
    machine.backAt = this.#second + 1 + this.random.below(60);
    machine.starts++;
    Object.assign(machine, this.#cores());
  }

  #cores(): Pick<Machine, "stable" | "returns"> {
    return {
      stable: new StableBrokers(STABLE_AFTER_MS),
      returns: new LeaderReturns(STABLE_AFTER_MS),
    };
  }

  #balance({ id: self, stable, returns }: Machine): void {
    const nowMs = this.#second * SECOND_MS;
    const brokers = this.machines
      .filter(({ id }) => id !== self)
      .map(({ id, state, starts }) => ({ brokerId: id, incarnation: `${starts}`, state }));
    stable.observe(brokers, nowMs);
    const up = new Set(brokers.filter(({ state }) => state === "ready").map((s) => s.brokerId));
    const away = this.groups.flatMap(({ group, term, replicas, leader }): readonly AwayGroup[] => {
      const [preferred] = replicas;
      if (leader?.id !== self || preferred === undefined || preferred === self) return [];
      const followers = replicas.filter((id) => id !== self);
      const isCoordinator = group % 5 === 0;
      return [{ group, term, preferred, followers, caughtUp: up, isCoordinator }];
    });
    const next = returns.next(away, (broker) => stable.stableSinceMs(broker, nowMs), nowMs);
    const group = this.groups.find((each) => each.group === next?.group);
    const target = this.machines.find(({ id }) => id === next?.preferred);
    if (group === undefined || target === undefined) return;
    expect(target.state).toBe("ready");
    this.transfers++;
    group.leader = target;
    group.term++;
  }
}

test("after any trouble every group is led by its preferred leader, after one transfer each", () => {
  for (const seed of testSeeds(30)) {
    const model = new Model(seed);
    for (let second = 0; second < TROUBLE_SECONDS; second++) model.step(true);
    // Groups without any replica up elect the preferred one when it is back.
    const transfersMax = model.transfers + model.misplaced;
    for (let second = 0; second < CALM_SECONDS && model.misplaced > 0; second++) model.step(false);
    expect(model.misplaced, `seed ${seed}`).toBe(0);
    for (let second = 0; second < 100; second++) model.step(false);
    expect(model.transfers, `seed ${seed}`).toBeLessThanOrEqual(transfersMax);
  }
});
