import type { Settlement, TakenJobs } from "@stratalog/queues";
import { ClientLink } from "./client-link.ts";
import { Dice } from "./dice.ts";
import { offsetsOf } from "./lock-ledger.ts";
import type { QueueWorld } from "./queue-world.ts";

/** One run of a worker's process. */
interface Life {
  readonly name: string;
  isOver: boolean;
}

/** Jobs that a worker has in hand. */
interface Hand {
  readonly life: Life;
  readonly queue: number;
  readonly taken: TakenJobs;
  /** Those without an answer yet. */
  readonly offsets: number[];
  /** Until when the worker believes in its lock, by its own clock. */
  untilMs: number;
}

const RETRY_MS = 150;
const SENDS_MAX = 8;
const ACTIONS = ["done", "done", "done", "done", "done", "retry", "retry", "release"] as const;
/** Times of a handler, in locks. */
const WORK_SHARES = [0, 0, 0, 0, 0.02, 0.02, 0.1, 0.1, 0.5, 2];

/**
 * A worker of the queue with one name, whichever number that has. Its clock runs up to 5 % fast or
 * slow. Until faults end it fails jobs, blocks, is cut off, closes and dies.
 */
export class SimWorker {
  readonly #world: QueueWorld;
  readonly #queueName: string;
  readonly #name: string;
  readonly #dice: Dice;
  readonly #link: ClientLink;
  readonly #clockRate: number;
  /** Names itself instead of a token, as a client of Kafka's protocol does. */
  readonly #isByName: boolean;
  /** Says when it starts its jobs, and announces suspects, as the SDK's worker does. */
  readonly #tellsStart: boolean;
  #lifeCount = 0;

  constructor(world: QueueWorld, queueName: string, number: number) {
    this.#world = world;
    this.#queueName = queueName;
    this.#name = `${queueName}${number}`;
    this.#dice = new Dice(world.cluster.kernel.random.fork(`worker ${this.#name}`));
    this.#link = new ClientLink(world, this.#dice);
    this.#clockRate = 0.95 + this.#dice.below(101) / 1000;
    this.#isByName = this.#dice.oneIn(4);
    this.#tellsStart = !this.#isByName && !this.#dice.oneIn(4);
  }

  /** Never resolves. */
  async run(): Promise<void> {
    for (;;) {
      const life = { name: `${this.#name}.${++this.#lifeCount}`, isOver: false };
      while (!life.isOver) await this.#takeAndWork(life);
    }
  }

  get #nowMs(): number {
    return this.#world.cluster.kernel.monotonicMs() * this.#clockRate;
  }

  async #takeAndWork(life: Life): Promise<void> {
    const [world, dice] = [this.#world, this.#dice];
    const queue = world.topic.named(this.#queueName)?.number;
    if (queue === undefined) return await this.#link.sleep(RETRY_MS);
    const request = {
      worker: life.name,
      maxJobs: world.isCalm ? 8 : dice.pick([1, 2, 3, 8]),
      maxBytes: dice.oneIn(8) ? dice.below(300) : 10_000,
      lockMs: dice.oneIn(8) ? dice.pick([200, 3000]) : undefined,
      start: this.#tellsStart ? dice.pick(["at-once", "ahead"] as const) : undefined,
    };
    const askedMs = this.#nowMs;
    const outcome = await this.#link.call((served) => world.desk.take(served, queue, request));
    if (!outcome.ok) {
      // The take may still be served. A name must not cover locks that its worker does not know.
      life.isOver = this.#isByName;
      return await this.#link.sleep(dice.below(2 * RETRY_MS));
    }
    if (outcome.value === undefined) return;
    const { taken, waitedMs } = outcome.value;
    const untilMs = askedMs + waitedMs + 0.9 * taken.lockMs;
    const hand = { life, queue, taken, offsets: taken.jobs.flatMap(offsetsOf), untilMs };
    await this.#work(hand);
    hand.offsets.length = 0;
  }

  async #work(hand: Hand): Promise<void> {
    const [{ coverage, isCalm }, dice] = [this.#world, this.#dice];
    const { lockMs } = hand.taken;
    await this.#beginSuspect(hand);
    const trouble = isCalm ? undefined : dice.below(20);
    if (trouble === 0) {
      coverage.add("worker died");
      hand.life.isOver = true;
      return;
    }
    if (trouble === 1) return await this.#close(hand);
    if (trouble === 2 || trouble === 3) {
      coverage.add("worker blocked");
      await this.#link.sleep(dice.below(2 * lockMs));
    } else if (trouble === 4) {
      coverage.add("worker cut off");
      this.#link.cutOff(dice.below(2 * lockMs));
    }
    this.#world.watch(this.#renew(hand));
    while (hand.offsets.length > 0) {
      if (!this.#world.isCalm) await this.#link.sleep(dice.pick(WORK_SHARES) * lockMs);
      // Half of the workers that are late go on, like one that does not look at its signal.
      if (this.#nowMs > hand.untilMs && dice.oneIn(2)) return;
      const { length } = hand.offsets;
      const count = this.#world.isCalm || dice.oneIn(2) ? length : 1 + dice.below(length);
      await this.#settle(hand, hand.offsets.splice(0, count));
    }
  }

  async #beginSuspect(hand: Hand): Promise<void> {
    const suspect = hand.taken.jobs.find(({ isSuspect }) => isSuspect === true);
    if (suspect === undefined) return;
    const begin = { ...this.#settlement(hand, suspect.offset), action: "begin" } as const;
    await this.#link.call((at) => this.#world.desk.settle(at, hand.queue, [begin]));
  }

  async #renew(hand: Hand): Promise<void> {
    const { desk } = this.#world;
    const { token, lockMs } = hand.taken;
    for (;;) {
      await this.#link.sleep(lockMs / 3 / this.#clockRate);
      const [offset] = hand.offsets;
      if (offset === undefined) return;
      const askedMs = this.#nowMs;
      const settlement = { ...this.#settlement(hand, offset), action: "renew" } as const;
      const isByName = this.#isByName;
      const outcome = await this.#link.call((served) =>
        isByName
          ? desk.renewByName(served, hand.queue, { token, settlement })
          : desk.renew(served, hand.queue, token),
      );
      if (!outcome.ok) continue;
      if (!outcome.value) return;
      hand.untilMs = askedMs + 0.9 * lockMs;
    }
  }

  async #settle(hand: Hand, offsets: readonly number[]): Promise<void> {
    const settlements: Settlement[] = [];
    for (const offset of offsets) {
      const last = settlements.at(-1);
      if (last !== undefined && last.offset + last.count === offset && this.#dice.oneIn(2)) {
        settlements[settlements.length - 1] = { ...last, count: last.count + 1 };
      } else {
        settlements.push({ ...this.#settlement(hand, offset), ...this.#verdict() });
      }
    }
    const { desk, coverage } = this.#world;
    for (let count = 0; count < SENDS_MAX; count++) {
      const outcome = await this.#link.call((at) => desk.settle(at, hand.queue, settlements));
      if (outcome.ok || outcome.code === "QUEUE_NOT_FOUND") return;
      // A request that is still under way would end a later lock of the same name.
      if (this.#isByName) hand.life.isOver = true;
      coverage.add("sent again");
      await this.#link.sleep(this.#dice.below(4 * RETRY_MS));
    }
  }

  #settlement({ life, taken }: Hand, offset: number): Settlement {
    const holder = this.#isByName ? { worker: life.name } : { token: taken.token };
    return { holder, offset, count: 1, action: "done" };
  }

  #verdict(): Pick<Settlement, "action" | "delayMs" | "failure" | "yields"> {
    const dice = this.#dice;
    if (this.#world.isCalm) return { action: "done" };
    const action = dice.oneIn(20) ? "fail" : dice.pick(ACTIONS);
    if (action === "done") return { action };
    const delayMs = action !== "fail" && dice.oneIn(3) ? dice.pick([0, 50, 900]) : undefined;
    if (action === "release") return { action, delayMs, yields: dice.oneIn(2) };
    return { action, delayMs, failure: { code: dice.pick(["", "A", "B"]), message: "it failed" } };
  }

  async #close({ life, queue }: Hand): Promise<void> {
    const { desk, coverage } = this.#world;
    const action = this.#dice.pick(["retry", "release"]);
    coverage.add("worker closed");
    life.isOver = true;
    await this.#link.call((served) => desk.giveBack(served, queue, { worker: life.name, action }));
  }
}
