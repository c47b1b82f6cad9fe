import { CodedError } from "@stratalog/base";
import type { Connection, OutgoingStream, StreamListener } from "@stratalog/client/internal";
import type { ConsumePush, ConsumeResponse, ServiceName } from "@stratalog/protocol";
import type { Services } from "@stratalog/services";
import type { SimNode } from "@stratalog/simulator";
import type { LocalConnection } from "../../../../packages/server/gateways/src/local/local-connection.ts";
import {
  LocalPort,
  type LocalPortOptions,
} from "../../../../packages/server/gateways/src/local/local-port.ts";
import { type Caller, ClientRoutes } from "./client-routes.ts";
import { LateDeliveries } from "./late-deliveries.ts";
import type { World } from "./world.ts";

/** A request that goes straight to a broker's services, as those of Kafka's port do. */
export interface ServicesCall<T> {
  /** The step of the protocol that it is. */
  readonly step: string;
  readonly work: (services: Services) => Promise<T>;
}

interface Call {
  /** Undefined for a call that no fault is aimed at. */
  readonly step: string | undefined;
  readonly countsLateAs: string;
  readonly send: (line: Line) => Promise<unknown>;
  readonly timeoutMs: number;
}

/** The way to one run of a broker. */
interface Line {
  readonly services: Services;
  readonly connection: LocalConnection;
  /** Stands for one trip over the network. */
  readonly carry: (task: () => void) => void;
}

/** An open call or stream. */
interface Exchange {
  readonly caller: Caller;
  readonly broker: number;
  /** Ends it for the client. */
  readonly cut: () => void;
  /** Ends it for the broker. */
  readonly hangUp?: () => void;
}

const STEP_SERVICES = ["TransactionService", "StreamService"] as const;
const LATENCY_MS_MAX = 1.5;
const IGNORED = { onMessage: () => {}, onEnd: () => {} };

const broken = (): CodedError =>
  new CodedError("REQUEST_TIMED_OUT", "the connection broke").withOutcomeUnknown();
const refused = (): CodedError => new CodedError("BROKER_NOT_AVAILABLE", "nobody listens");
/** A simulated broker's port is its id. */
const brokerAt = (address: string): number => Number(address.split(":").at(-1));

/**
 * Carries the gRPC contract between clients and simulated brokers. It may break a connection and
 * deliver its last request much later, as a network does that had the bytes already.
 */
export class ClientNetwork {
  readonly late: LateDeliveries;
  /** Undefined if the SDK reaches each broker without its router. */
  readonly routes: ClientRoutes | undefined;
  /** Sees each push of a consume stream before the client does. */
  onPush: ((caller: Caller, broker: number, push: ConsumePush) => void) | undefined;
  produceLimits: LocalPortOptions["produceLimits"];
  readonly #world: World;
  readonly #lines = new WeakMap<Services, Line>();
  readonly #open = new Set<Exchange>();
  readonly #stepServices: readonly ServiceName[];

  /** The calls of `stepServices` may arrive late, or lose their answers. */
  constructor(world: World, stepServices: readonly ServiceName[] = STEP_SERVICES) {
    this.#stepServices = stepServices;
    this.#world = world;
    this.late = new LateDeliveries(world);
    this.routes =
      world.plan.connects &&
      new ClientRoutes(world, (caller, id) => this.connect(caller, `127.0.0.1:${id}`));
  }

  connect(caller: Caller, address: string): Connection {
    const broker = brokerAt(address);
    const connection: Connection = {
      address,
      call: (service, method, request, { timeoutMs, signal }) => {
        const name = String(method);
        const call: Call = {
          step: this.#stepServices.includes(service) && !name.startsWith("find") ? name : undefined,
          countsLateAs: "late call of a client",
          send: (line) => line.connection.call(service, name, request, { timeoutMs }),
          timeoutMs,
        };
        return this.#call({ caller, broker }, call, signal) as never;
      },
      open: (service, method, listener) =>
        this.#stream({ caller, broker }, service, String(method), listener),
      close: () => {},
    };
    return connection;
  }

  callServices<T>(
    caller: Caller,
    address: string,
    { step, work, timeoutMs }: ServicesCall<T> & { readonly timeoutMs: number },
  ): Promise<T> {
    const send = async ({ services, carry }: Line): Promise<T> => {
      const trip = () => new Promise<void>(carry);
      await trip();
      try {
        return await work(services);
      } finally {
        await trip();
      }
    };
    const call: Call = { step, countsLateAs: "second protocol: late request", send, timeoutMs };
    return this.#call({ caller, broker: brokerAt(address) }, call) as Promise<T>;
  }

  /** A broker's process has ended. None of its code may run, so only the clients hear of it. */
  loseBroker(id: number): void {
    for (const { broker, cut } of this.#open) if (broker === id) cut();
  }

  loseClient(node: SimNode): void {
    for (const { caller, hangUp } of this.#open) if (caller.node === node) hangUp?.();
  }

  /** Breaks the streams to a broker that goes on running. */
  breakStreams(id: number): void {
    for (const { broker, hangUp } of this.#open) if (broker === id) hangUp?.();
  }

  #lineTo(broker: number): Line | undefined {
    const { services, node, isReady } = this.#world.cluster.machine(broker);
    if (!isReady || services === undefined) return undefined;
    const known = this.#lines.get(services);
    if (known !== undefined) return known;
    const { clock, timers, random, runNumber } = node;
    let lastMs = 0;
    const carry = (task: () => void): void => {
      const { nowMs } = this.#world;
      lastMs = Math.max(lastMs + 0.000_1, nowMs + random.fraction() * LATENCY_MS_MAX);
      if (node.runNumber === runNumber) node.schedule(lastMs - nowMs, task);
    };
    const relay = this.routes && { relayObstacle: () => undefined };
    const port = new LocalPort({
      ...relay,
      ...(this.produceLimits && { produceLimits: this.produceLimits }),
      listener: "client",
      clock,
      timers,
      services,
      port: 0,
      carry,
    });
    void port.start();
    const line = { services, connection: port.connect("client"), carry };
    this.#lines.set(services, line);
    return line;
  }

  #call(ends: Omit<Exchange, "cut">, call: Call, signal?: AbortSignal): Promise<unknown> {
    const { caller, broker } = ends;
    const { step, timeoutMs } = call;
    const outcome = Promise.withResolvers<unknown>();
    const finish = (task: () => void): void => {
      signal?.removeEventListener("abort", abort);
      if (this.#open.delete(exchange)) caller.node.schedule(0, task);
    };
    const fail = (error: CodedError): void => finish(() => outcome.reject(error));
    const abort = (): void => fail(new CodedError("ABORTED", "given up").withOutcomeUnknown());
    const exchange = { ...ends, cut: () => fail(broken()) };
    this.#open.add(exchange);
    signal?.addEventListener("abort", abort);
    caller.node.timers.after(timeoutMs, exchange.cut);
    const send = () => {
      const line = this.#lineTo(broker);
      return line && call.send(line);
    };
    const isStep = step !== undefined;
    if (isStep) this.#step(ends, step);
    if (isStep && this.late.isDue()) {
      const deliver = (): void => void send()?.catch(() => {});
      this.late.hold(call.countsLateAs, `${step} of ${caller.name}`, deliver, caller.name);
      exchange.cut();
      return outcome.promise;
    }
    (send() ?? Promise.reject(refused())).then(
      (response) => {
        if (isStep) this.#step(ends, `${step} answered`);
        if (isStep && this.#losesAnswer()) exchange.cut();
        else finish(() => outcome.resolve(response));
      },
      (error: CodedError) => fail(error.code === "REQUEST_TIMED_OUT" ? broken() : error),
    );
    return outcome.promise;
  }

  #stream(
    ends: Omit<Exchange, "cut">,
    service: ServiceName,
    method: string,
    listener: StreamListener<never>,
  ): OutgoingStream<unknown> {
    const { caller, broker } = ends;
    const isProduce = method === "produceStream";
    const end = (error: CodedError): void => {
      if (this.#open.delete(exchange)) caller.node.schedule(0, () => listener.onEnd(error));
    };
    const hangUp = (error = broken()): void => {
      if (!this.#open.has(exchange)) return;
      end(error);
      this.#world.cluster.machine(broker).node.schedule(LATENCY_MS_MAX, () => stream?.cancel());
    };
    const exchange: Exchange = { ...ends, cut: () => end(broken()), hangUp };
    this.#open.add(exchange);
    const stream = this.#lineTo(broker)?.connection.open(service, method, {
      onMessage: (message) => {
        if (!this.#open.has(exchange)) return;
        const pushes = method === "consume" ? (message as ConsumeResponse).pushes : [];
        for (const push of pushes) this.onPush?.(caller, broker, push);
        if (isProduce) this.#step(ends, "batch answered");
        if (isProduce && this.#losesAnswer()) hangUp();
        else caller.node.scheduleNow(() => listener.onMessage(message as never));
      },
      onEnd: (error) => end(isProduce ? error.withOutcomeUnknown() : error),
    });
    if (stream === undefined) end(refused());
    const write = (message: unknown): boolean => {
      if (!this.#open.has(exchange)) return true;
      // The client may use its buffers again once the stream has ended.
      const copy = isProduce ? structuredClone(message) : message;
      if (isProduce) this.#step(ends, "batch");
      if (!isProduce || !this.late.isDue()) return stream?.write(copy) ?? true;
      const deliver = () =>
        this.#lineTo(broker)?.connection.open(service, method, IGNORED).write(copy);
      this.late.hold("late batch", `batch of ${caller.name}`, deliver, caller.name);
      hangUp();
      return true;
    };
    return {
      write,
      onDrain: (callback) => stream?.onDrain(() => caller.node.scheduleNow(callback)),
      end: () => stream?.end(),
      cancel: () => hangUp(new CodedError("CLOSED", "cancelled").withOutcomeUnknown()),
    };
  }

  #losesAnswer(): boolean {
    const isLost = this.late.isDue() && this.#world.dice.oneIn(2);
    if (isLost) this.#world.coverage.add("lost answer");
    return isLost;
  }

  #step({ caller, broker }: Omit<Exchange, "cut">, name: string): void {
    this.#world.step({ name, brokers: [broker], client: caller.name });
  }
}
