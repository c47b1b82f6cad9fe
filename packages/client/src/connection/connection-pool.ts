import type { CodedError } from "@stratalog/base";
import { asOutage } from "./core/foreign-address.ts";
import type {
  CheckableConnection,
  ConnectionGuard,
  GuardedTransport,
} from "../ports/checkable-connection.ts";
import type { Connection } from "../ports/transport.ts";
import { AddressCheck, type OwnCluster } from "./address-check.ts";
import { CheckedConnection } from "./checked-connection.ts";

interface PoolOwner extends OwnCluster {
  /** Tries one address after another, until the client's cluster responds with its brokers. */
  refreshBrokers(): Promise<void>;
}

/** Twice the number of brokers that a cluster may have. */
const CONNECTIONS_MAX = 2_000;

/** One connection per address, each of which carries calls only to the client's own cluster. */
export class ConnectionPool {
  readonly #transport: GuardedTransport;
  readonly #owner: PoolOwner;
  readonly #connections = new Map<string, Connection>();
  #isRefreshing = false;
  #canProbe: boolean | undefined;

  constructor(transport: GuardedTransport, owner: PoolOwner) {
    this.#transport = transport;
    this.#owner = owner;
  }

  /** The connection to an address; its first call dials. */
  get(address: string): Connection {
    let connection = this.#connections.get(address);
    if (connection === undefined) {
      if (this.#connections.size >= CONNECTIONS_MAX) this.#closeOldest();
      connection = this.#connect(address);
      this.#connections.set(address, connection);
    }
    return connection;
  }

  /** A new connection to an entry, whose calls may name a broker. The caller closes it. */
  through({ address, check }: CheckedConnection, brokerId?: number): CheckedConnection {
    const guard: ConnectionGuard = {
      brokerId,
      clusterId: check.clusterId,
      admit: (limits, isForNewSocket) => check.admit(limits, isForNewSocket),
      noteOpened: (socket) => check.noteOpened(socket),
      noteClosed: (socket) => check.noteClosed(socket),
      noteBroken: () => check.noteBroken(),
    };
    const inner = this.#transport.connect(address, guard) as CheckableConnection;
    const onForeign = (refusal: CodedError): CodedError => this.#onForeign(refusal);
    const options = { time: this.#owner.time, onForeign, isThroughEntry: true };
    return new CheckedConnection(inner, check, options);
  }

  /** Whether the transport can probe addresses. Its first connection shows that. */
  canProbe(address: string): boolean {
    return (this.#canProbe ??= this.get(address) instanceof CheckedConnection);
  }

  /** What is known of an address that has been used. */
  checkOf(address: string): AddressCheck | undefined {
    const connection = this.#connections.get(address);
    return connection instanceof CheckedConnection ? connection.check : undefined;
  }

  closeAt(address: string): void {
    this.#connections.get(address)?.close();
    this.#connections.delete(address);
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  #connect(address: string): Connection {
    const check: AddressCheck = new AddressCheck(
      address,
      this.#owner,
      () => inner as CheckableConnection,
    );
    const inner = this.#transport.connect(address, check);
    if (!("probeCluster" in inner)) return inner;
    const onForeign = (refusal: CodedError): CodedError => this.#onForeign(refusal);
    return new CheckedConnection(inner, check, { time: this.#owner.time, onForeign });
  }

  /**
   * A single stranger may have got the old address of a broker, whose work will move to the others.
   * So a refusal is final only once every advertised address has given one.
   */
  #onForeign(refusal: CodedError): CodedError {
    if (!this.#isRefreshing) void this.#tryOthers();
    const advertised = this.#owner.cache.addresses();
    const isEverywhere = advertised.every((each) => this.checkOf(each)?.refusal !== undefined);
    return advertised.length > 0 && isEverywhere ? refusal : asOutage(refusal);
  }

  async #tryOthers(): Promise<void> {
    this.#isRefreshing = true;
    await this.#owner.refreshBrokers().catch(() => {
      // The next attempt of the refused call reports what was found.
    });
    this.#isRefreshing = false;
  }

  #closeOldest(): void {
    const [oldest] = this.#connections.keys();
    if (oldest !== undefined) this.closeAt(oldest);
  }
}
