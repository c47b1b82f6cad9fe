import { assert, type Logger, type Time } from "@stratalog/base";
import type { MetadataCache } from "./core/metadata-cache.ts";
import { detourText, type KnownEntry, obstacleText } from "./core/route-texts.ts";
import type { Scope } from "../runtime/scope.ts";
import { CheckedConnection } from "./checked-connection.ts";
import type { ConnectionPool } from "./connection-pool.ts";

/** What the routes of one client use. */
export interface EntriesOptions {
  readonly given: readonly string[];
  /** Whether advertised addresses must not be used. */
  readonly isOnlyWay: boolean;
  readonly pool: ConnectionPool;
  readonly cache: MetadataCache;
  readonly scope: Scope;
  readonly logger: Logger;
  readonly time: Time;
  readonly backgroundTime: Time;
  readonly refreshBrokers: () => Promise<void>;
  /** Called whenever a route through an entry is chosen. */
  readonly onDetour: () => void;
}

/** The least time between two tests of an entry, and how many others are probed beside it. */
const TEST_PAUSE_MS = 1_000;
const WITNESSES_MAX = 2;

interface Advertised {
  readonly brokerId: number;
  readonly address: string;
}

/** The addresses that a client was given, as ways to the brokers that it cannot reach directly. */
export class Entries {
  readonly given: readonly string[];
  readonly isOnlyWay: boolean;
  readonly cache: MetadataCache;
  readonly scope: Scope;
  readonly time: Time;
  readonly backgroundTime: Time;
  readonly #options: EntriesOptions;
  /** The entries that `hasFallenSilent` is testing, or has tested a moment ago. */
  readonly #tested = new Set<string>();
  #listing: Promise<void> | undefined;
  readonly #logged = new Set<"detour" | "misdirection">();

  constructor(options: EntriesOptions) {
    this.given = options.given;
    this.isOnlyWay = options.isOnlyWay;
    this.cache = options.cache;
    this.scope = options.scope;
    this.time = options.time;
    this.backgroundTime = options.backgroundTime;
    this.#options = options;
  }

  /** Whether an entry has said that it relays. */
  get relays(): boolean {
    return this.given.some((address) => this.#options.pool.checkOf(address)?.identity?.relays);
  }

  /** An entry that has responded, unless one of them relays. */
  get refuser(): KnownEntry | undefined {
    return this.relays ? undefined : this.#known()[0];
  }

  /** Why the entries do not relay. */
  get obstacle(): string | undefined {
    const { refuser } = this;
    return refuser && obstacleText(refuser);
  }

  /** The connection to whichever broker listens at an address. */
  at(address: string): CheckedConnection {
    const connection = this.#options.pool.get(address);
    assert(connection instanceof CheckedConnection, "a transport can probe all addresses or none");
    return connection;
  }

  closeAt(address: string): void {
    this.#options.pool.closeAt(address);
  }

  /** A new connection to an entry, or through it to a broker. */
  through(entry: string, brokerId?: number): CheckedConnection {
    return this.#options.pool.through(this.at(entry), brokerId);
  }

  /**
   * The entries to try for an advertised address, with those that respond first. An address that
   * several brokers advertise is a load balancer, and so is an entry itself.
   */
  toward(address: string): readonly CheckedConnection[] {
    const balancer = this.cache.isShared(address) && !this.isOnlyWay ? [address] : [];
    const rank = ({ check }: CheckedConnection): number =>
      check.isReachable === undefined ? 1 : check.isReachable ? 0 : 2;
    const all = [...new Set([...balancer, ...this.given])].map((each) => this.at(each));
    return all.toSorted((a, b) => rank(a) - rank(b));
  }

  /** Only the list of brokers shows that an address is shared, which matters if entries relay. */
  listBrokers(): Promise<void> | undefined {
    if (this.cache.brokerCount > 0 || !this.relays) return undefined;
    this.#listing ??= this.#options
      .refreshBrokers()
      .catch(() => {
        // The call that waits for its route meets the same failure.
      })
      .finally(() => (this.#listing = undefined));
    return this.#listing;
  }

  /** Whether an entry takes no new connection, while another does and relays. */
  async hasFallenSilent(address: string): Promise<boolean> {
    const others = this.toward(address).filter((entry) => entry.address !== address);
    if (others.length === 0 || this.#tested.has(address)) return false;
    this.#tested.add(address);
    const { check } = this.at(address);
    const relays = async (other: CheckedConnection): Promise<boolean> =>
      (await other.check.probeBriefly()) && other.check.identity?.relays === true;
    const [responds, ...helps] = await Promise.all([
      check.probeBriefly(),
      ...others.slice(0, WITNESSES_MAX).map(relays),
    ]);
    this.backgroundTime.timers.after(TEST_PAUSE_MS, () => this.#tested.delete(address));
    const isSilent = !responds && helps.includes(true);
    if (isSilent) check.noteSilent();
    return isSilent;
  }

  /** `problem` says what is wrong with the advertised address. */
  noteDetour(broker: Advertised, entry: { readonly address: string }, problem: string): void {
    this.#options.onDetour();
    if (this.isOnlyWay) return;
    const { brokerId, address } = broker;
    const relays = this.at(entry.address).check.identity?.relays === true;
    const way = { address: entry.address, relays: relays && this.cache.brokerCount !== 1 };
    this.#warnOnce("detour", broker, detourText({ brokerId, address, problem }, way));
  }

  /** Notes that the client has to use an address at which another broker has responded. */
  noteMisdirection(broker: Advertised, foundId: number): void {
    const what = `${broker.address}, the address of broker ${broker.brokerId}, leads to broker ${foundId}`;
    this.#warnOnce("misdirection", broker, [what, this.obstacle].filter(Boolean).join(", and "));
  }

  #warnOnce(
    kind: "detour" | "misdirection",
    { brokerId, address }: Advertised,
    text: string,
  ): void {
    if (this.#logged.has(kind)) return;
    this.#logged.add(kind);
    this.#options.logger.warn({ brokerId, address }, text);
  }

  #known(): KnownEntry[] {
    return this.given.flatMap((address) => {
      const identity = this.#options.pool.checkOf(address)?.identity;
      return identity === undefined ? [] : [{ address, identity }];
    });
  }
}
