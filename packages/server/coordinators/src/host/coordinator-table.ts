import { assert, CodedError, present } from "@stratalog/base";
import {
  CoordinatorHost,
  type CoordinatorPlace,
  type HostedCoordinator,
} from "./coordinator-host.ts";
import type {
  CoordinatorContext,
  CoordinatorKind,
  CoordinatorReplica,
} from "./coordinator-kind.ts";

/** The hosts of one broker, one for each row of a table. */
export interface CoordinatorHosts<Settings> {
  /** Opens a replica as the kind that its topic names. */
  open(place: CoordinatorPlace): Promise<HostedCoordinator>;
  of<Own, Replica extends CoordinatorReplica>(
    kind: CoordinatorKind<Own, Replica> & CoordinatorKind<Settings>,
  ): CoordinatorHost<Own, Replica>;
}

/**
 * The kinds of coordinators by the name of their topic. Metadata and logs store one word,
 * "coordinator", for all of them.
 */
export class CoordinatorTable<Settings> {
  readonly #kinds: ReadonlyMap<string | undefined, CoordinatorKind<Settings>>;

  constructor(kinds: readonly CoordinatorKind<Settings>[]) {
    this.#kinds = new Map(kinds.map((kind) => [kind.topic, kind]));
    assert(this.#kinds.size === kinds.length, "each kind of coordinator has a topic of its own");
  }

  /** Throws UNSUPPORTED_VERSION for an unknown topic: its state must not be read as another's. */
  kindOf(topic: string | undefined): CoordinatorKind<Settings> {
    const kind = this.#kinds.get(topic);
    if (kind !== undefined) return kind;
    const message = `this release has no coordinator for topic ${topic}; run the release that created it`;
    throw new CodedError("UNSUPPORTED_VERSION", message);
  }

  /** Creates the hosts of a broker. A topic is not created before the first use of its kind. */
  host(context: CoordinatorContext, settings: Settings): CoordinatorHosts<Settings> {
    const kinds = [...this.#kinds.values()];
    const hosts = new Map(
      kinds.map((kind) => [kind, new CoordinatorHost(kind, context, settings)]),
    );
    const hostOf = (kind: CoordinatorKind<Settings>): CoordinatorHost<Settings> =>
      present(hosts.get(kind), `the host of ${kind.topic}`);
    return {
      open: async (place) => await hostOf(this.kindOf(place.topic.name)).open(place),
      // The host was made from this very row, so it has the row's types.
      of: (kind) => hostOf(kind) as never,
    };
  }
}
