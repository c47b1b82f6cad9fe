import { CodedError, silentLogger, SUBCODE } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import type { Connection } from "@stratalog/client/internal";
import { SimNode } from "@stratalog/simulator";
import type { ClientNetwork, ServicesCall } from "./client-network.ts";
import { BALANCER } from "./client-routes.ts";
import type { World } from "./world.ts";

/** Short, so that an outage leaves some outcomes unknown. */
const REQUEST_TIMEOUT_MS = 1_200;
/** Behind a balancer, each socket that gets to a frozen broker costs a second or more. */
const BALANCED_TIMEOUT_MS = 8_000;
const ATTEMPTS_MAX = 12;
const BACKOFF_MS = 80;

/** One instance of a client, on a machine of its own. */
export class ClientProcess {
  readonly world: World;
  /** The same for all instances. */
  readonly name: string;
  readonly instance: string;
  readonly node: SimNode;
  readonly #network: ClientNetwork;
  /** The broker that last answered about something. */
  readonly #routes = new Map<string, number>();

  constructor(world: World, network: ClientNetwork, name: string) {
    const serial = world.next();
    this.world = world;
    this.#network = network;
    this.name = name;
    this.instance = `${name}.${serial}`;
    this.node = new SimNode(world.kernel, 100 + serial);
    this.node.boot();
  }

  /** The SDK as it ships. */
  sdk(options: { readonly rack?: string } = {}): Stratalog {
    const { clock, timers, random } = this.node;
    const { routes } = this.#network;
    const connect = (address: string, guard?: object): Connection =>
      routes?.connect(this, address, guard) ?? this.#network.connect(this, address);
    const background = routes && { backgroundTimers: timers };
    const balanced = routes?.isBalanced === true && {
      brokers: [BALANCER],
      route: this.world.dice.pick(["auto", "auto", "entry"] as const),
    };
    const brokers = this.world.cluster.machines.slice(0, 3).map(({ id }) => `127.0.0.1:${id}`);
    const { connects = "directly" } = this.world.plan;
    const requestTimeoutMs = connects === "directly" ? REQUEST_TIMEOUT_MS : BALANCED_TIMEOUT_MS;
    return new Stratalog(
      { clock, timers, ...background, random, transport: { connect }, logger: silentLogger },
      { brokers, requestTimeoutMs, ...balanced, ...options },
    );
  }

  /** Makes a call without the SDK, at the broker that leads `subject`, and repeats it some times. */
  async ask<T>(
    subject: string,
    call: (connection: Connection, limits: { readonly timeoutMs: number }) => Promise<T>,
    attemptsMax = ATTEMPTS_MAX,
  ): Promise<T> {
    const { cluster, dice } = this.world;
    for (let attempt = 1; ; attempt++) {
      const broker = this.#routes.get(subject) ?? dice.pick(cluster.machines).id;
      const connection = this.#network.connect(this, `127.0.0.1:${broker}`);
      try {
        const answer = await call(connection, { timeoutMs: REQUEST_TIMEOUT_MS });
        this.#routes.set(subject, broker);
        return answer;
      } catch (error) {
        const mayPass = CodedError.is(error) && (error.retriable || error.outcomeUnknown);
        if (!mayPass || attempt >= attemptsMax) throw error;
        const { leaderId } = error.details;
        if (typeof leaderId === "number") this.#routes.set(subject, leaderId);
        else if (dice.oneIn(2)) this.#routes.delete(subject);
        if (leaderId === undefined || attempt > 1) await this.sleep(dice.below(BACKOFF_MS * 2));
      }
    }
  }

  /** Like `ask`, for what only Kafka's port offers. */
  askServices<T>(subject: string, call: ServicesCall<T>, attemptsMax?: number): Promise<T> {
    return this.ask(
      subject,
      ({ address }, limits) => this.#network.callServices(this, address, { ...call, ...limits }),
      attemptsMax,
    );
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.node.schedule(delayMs, resolve);
    });
  }

  kill(): void {
    this.node.crash();
    this.#network.loseClient(this.node);
  }
}

/** The code of an error that faults may cause. Throws any other error. */
export function expectedCode(error: unknown): CodedError["code"] {
  // A broker's metadata may not have a new setting yet.
  if (CodedError.is(error) && error.details["subcode"] === SUBCODE.settingMissing)
    return error.code;
  if (!CodedError.is(error) || error.code === "INTERNAL" || error.code === "INVALID_REQUEST") {
    throw error;
  }
  return error.code;
}

/** Ends a program as a process ends after an error, if faults may cause that error. */
export function endAfter({ world, instance }: ClientProcess, error: unknown): void {
  expectedCode(error);
  world.cluster.note(`${instance} ends: ${String(error)}`);
}
