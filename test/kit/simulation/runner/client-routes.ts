import { CodedError } from "@stratalog/base";
import type { Connection } from "@stratalog/client/internal";
import { type SimNode, Violation } from "@stratalog/simulator";
import { NEVER_GREETED } from "../../../../packages/client/src/connection/core/unreachable-error.ts";
import { WaitingStream } from "../../../../packages/client/src/connection/waiting-stream.ts";
import type {
  CheckableConnection,
  ConnectionGuard,
} from "../../../../packages/client/src/ports/checkable-connection.ts";
import { onAbort } from "../../../../packages/client/src/runtime/abort-watch.ts";
import { notRelayed } from "../../../../packages/server/gateways/src/grpc/relay/client-tunnels.ts";
import type { World } from "./world.ts";

export const BALANCER = "balancer:9105";

/** A client's process. */
export interface Caller {
  /** The same for all instances of a client. */
  readonly name: string;
  readonly node: SimNode;
}

/** A connection to an entry broker, which relays it unless that broker is its target. */
interface Socket {
  readonly caller: Caller;
  readonly guard: Partial<ConnectionGuard>;
  readonly entry: number;
  readonly entryRun: number;
  readonly target: number;
  /** Ends each open call and stream. */
  readonly ends: Set<(error: CodedError) => void>;
  /** Messages that wait at a frozen broker or a cut link, in both directions. */
  readonly held: (() => void)[];
  stalledMs: number;
  /** Whether the entry has run since the dial. */
  isGreeted: boolean;
}

const TICK_MS = 50;
/** About as long as an entry needs to give up a silent target, and the SDK a silent socket. */
const SILENT_MS = 2_500;
/** About as long as the SDK waits for the first byte of a new socket. */
const GREETING_MS = 1_000;

/** The transport's own errors have a cause. */
const failure = (code: CodedError["code"], message: string): CodedError =>
  new CodedError(code, message, { cause: new Error(message) });
const refused = (): CodedError => failure("BROKER_NOT_AVAILABLE", "ECONNREFUSED");
const broken = (): CodedError => failure("REQUEST_TIMED_OUT", "no answer").withOutcomeUnknown();
const closed = (): CodedError => new CodedError("CLOSED", "closed").withOutcomeUnknown();

/**
 * Stands in for the SDK's sockets, a round-robin balancer without health checks, and the relay. Its
 * connections can be probed, so the SDK's router runs.
 */
export class ClientRoutes {
  readonly #world: World;
  readonly #toBroker: (caller: Caller, id: number) => Connection;
  readonly #sockets = new Set<Socket>();
  /** A router has weak timers. Holding its guards keeps garbage collection out of the history. */
  readonly #guards: object[] = [];
  #dialCount = 0;

  constructor(world: World, toBroker: (caller: Caller, id: number) => Connection) {
    this.#world = world;
    this.#toBroker = toBroker;
    world.coverage.add(`clients connect ${world.plan.connects}`);
    this.#tick();
  }

  get isBalanced(): boolean {
    return this.#world.plan.connects !== "directly";
  }

  connect(
    caller: Caller,
    address: string,
    guard: Partial<ConnectionGuard> = {},
  ): CheckableConnection {
    this.#guards.push(guard);
    if (address !== BALANCER && this.#world.plan.connects === "beside another cluster")
      return this.#stranger(caller, address);
    const sockets = new Map<string, Socket | undefined>();
    let isClosed = false;
    /** Each service and each kind of stream has its own socket. */
    const socketFor = (kind: string): Socket | CodedError => {
      if (isClosed) return closed();
      const known = sockets.get(kind);
      const socket = known && this.#sockets.has(known) ? known : this.#dial(caller, address, guard);
      sockets.set(kind, socket);
      if (socket === undefined) return refused();
      return this.#hasLostTarget(socket) ? notRelayed(socket.target, "it is down") : socket;
    };
    return {
      address,
      call: (service, method, request, { timeoutMs, signal }) => {
        const outcome = Promise.withResolvers<never>();
        const { end, pass } = this.#begin(caller, socketFor(service), (why) => outcome.reject(why));
        const abort = (): void => end(new CodedError("ABORTED", "given up").withOutcomeUnknown());
        const forget = signal && onAbort(signal, abort);
        caller.node.timers.after(timeoutMs, () => end(broken()));
        pass((target) => {
          target.call(service, method, request, { timeoutMs }).then(
            (response) => pass(() => outcome.resolve(response as never)),
            (error: CodedError) => pass(() => end(error)),
          );
        });
        return outcome.promise.finally(() => {
          forget?.();
          end();
        });
      },
      open: (service, method, listener) => {
        const stream = new WaitingStream<unknown>();
        const { end, pass } = this.#begin(caller, socketFor(String(method)), (error) => {
          stream.cancel();
          listener.onEnd(error);
        });
        pass((target) =>
          stream.attach(
            target.open(service, method, {
              onMessage: (message) => pass(() => listener.onMessage(message)),
              onEnd: (error) => pass(() => end(error)),
            }),
          ),
        );
        return {
          write: (message) => {
            let hasRoom = true;
            pass(() => (hasRoom = stream.write(message)));
            return hasRoom;
          },
          onDrain: (callback) => stream.onDrain(callback),
          end: () => pass(() => stream.end()),
          cancel: () => end(closed()),
        };
      },
      probeCluster: (limits) => {
        const separate = this.connect(caller, address, { brokerId: guard.brokerId });
        const asking = separate.call(
          "MetadataService",
          "getMetadata",
          { identityOnly: true },
          limits,
        );
        return asking.finally(() => separate.close());
      },
      close: () => {
        isClosed = true;
        for (const socket of sockets.values()) if (socket) this.#close(socket, closed());
      },
    };
  }

  /** A broker of another cluster, which no call may reach. */
  #stranger({ name, node }: Caller, address: string): CheckableConnection {
    const serve = (_service: string, method: PropertyKey): never => {
      const violation = new Violation(`${String(method)} of ${name} has reached another cluster`);
      this.#world.kernel.fail(violation);
      throw violation;
    };
    const identity = { clusterId: "other", brokerId: Number(address.split(":")[1]), relays: true };
    const probeCluster = (): Promise<never> => {
      this.#world.coverage.add("probe of another cluster");
      return new Promise((resolve) => node.schedule(1, () => resolve(identity as never)));
    };
    return { address, call: serve, open: serve, probeCluster, close: () => {} };
  }

  #dial(caller: Caller, address: string, guard: Partial<ConnectionGuard>): Socket | undefined {
    if (this.isBalanced && address !== BALANCER) return undefined;
    const { machines } = this.#world.cluster;
    const at = this.isBalanced ? this.#dialCount++ : Number(address.split(":")[1]) - 1;
    const { id: entry, isReady, node } = machines[at % machines.length]!;
    if (!isReady || node.state === "down") return undefined;
    const way = { entry, entryRun: node.runNumber, target: guard.brokerId ?? entry };
    const socket: Socket = {
      caller,
      guard,
      ...way,
      ends: new Set(),
      held: [],
      stalledMs: 0,
      isGreeted: node.state === "running",
    };
    if (way.target !== entry) this.#world.coverage.add("relayed connection");
    this.#sockets.add(socket);
    guard.noteOpened?.(socket);
    return socket;
  }

  /** Begins a call or stream. `pass` carries one of its messages, unless it has ended by then. */
  #begin({ node }: Caller, socket: Socket | CodedError, onError: (error: CodedError) => void) {
    if (socket instanceof CodedError) {
      node.schedule(1, () => onError(socket));
      return { end: () => {}, pass: () => {} };
    }
    const { caller, target, ends, held } = socket;
    const connection = this.#toBroker(caller, target);
    const end = (error?: CodedError): void => {
      if (ends.delete(end) && error) node.schedule(0, () => onError(error));
    };
    const pass = (task: (target: Connection) => unknown): void => {
      const run = (): void => {
        if (ends.has(end)) task(connection);
      };
      if (held.length > 0 || this.#isStalled(socket)) held.push(run);
      else run();
    };
    ends.add(end);
    return { end, pass };
  }

  #isFrozen(id: number): boolean {
    return this.#world.cluster.machine(id).node.state === "paused";
  }

  #isStalled({ entry, target }: Socket): boolean {
    const { network } = this.#world.cluster;
    return this.#isFrozen(entry) || this.#isFrozen(target) || network.isCut(entry, target);
  }

  #hasLostTarget({ entry, target, stalledMs }: Socket): boolean {
    if (entry === target || this.#isFrozen(entry)) return false;
    return stalledMs > SILENT_MS || !this.#world.cluster.network.isUp(entry, target);
  }

  #tick(): void {
    this.#world.kernel.schedule(TICK_MS, () => this.#tick());
    for (const socket of this.#sockets) {
      const { caller, entry, held, ends } = socket;
      if (caller.node.state === "down") this.#sockets.delete(socket);
      if (caller.node.state !== "running") continue;
      const { state, runNumber } = this.#world.cluster.machine(entry).node;
      const isWaiting = held.length + ends.size > 0 && this.#isStalled(socket);
      socket.stalledMs = isWaiting ? socket.stalledMs + TICK_MS : 0;
      // The SDK drops a silent socket only if a new one at the same address gets a response.
      const isDropped = this.isBalanced && state === "paused" && socket.stalledMs > SILENT_MS;
      socket.isGreeted ||= state === "running";
      if (this.isBalanced && !socket.isGreeted && socket.stalledMs > GREETING_MS) {
        this.#close(socket, failure("BROKER_NOT_AVAILABLE", NEVER_GREETED));
      } else if (isDropped || state === "down" || runNumber !== socket.entryRun) {
        this.#close(socket, broken());
        socket.guard.noteBroken?.();
      } else if (this.#hasLostTarget(socket)) for (const end of ends) end(broken());
      else while (held.length > 0 && !this.#isStalled(socket)) held.shift()?.();
    }
  }

  #close(socket: Socket, error: CodedError): void {
    this.#sockets.delete(socket);
    socket.guard.noteClosed?.(socket);
    for (const end of socket.ends) end(error);
  }
}
