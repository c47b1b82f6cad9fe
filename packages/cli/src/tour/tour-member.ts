import type { Stratalog } from "@stratalog/client";
import { formatCount } from "../output/figures.ts";
import { tourGroup, type TourContext, until } from "./tour-context.ts";

/** One consumer of the tour's group: reads into the delivery ledger until it leaves. */
export class TourMember {
  readonly name: string;
  /** A client for this member alone, so that the group's description shows `name` as client id. */
  readonly #client: Stratalog;
  readonly #finished: Promise<void>;
  #failure: unknown;

  constructor(context: TourContext, name: string) {
    this.name = name;
    this.#client = context.cluster.connect(name);
    this.#finished = this.#read(context).catch((error: unknown) => {
      this.#failure = error;
    });
  }

  /** Leaves the group, which commits what was read. Throws the error that ended the reading. */
  async leave(): Promise<void> {
    await this.#client.close();
    await this.#finished;
    this.throwFailure();
  }

  throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #read({ plan, deliveries }: TourContext): Promise<void> {
    const { group, ordersTopic } = plan;
    const consumer = this.#client.consumer({ group, topics: [ordersTopic] });
    for await (const record of consumer) deliveries.note(this.name, record);
  }
}

const READ_MS_MAX = 60_000;

/** Resolves when the group has received every acknowledged record at least once. */
export async function untilGroupHasAll(context: TourContext, member: TourMember): Promise<void> {
  const { acks, deliveries, report } = context;
  const state = async (): Promise<string> => {
    const members = (await tourGroup(context))?.members ?? [];
    const owned = members.map(({ clientId, owned: topics }) => {
      const partitions = topics.flatMap((topic) => topic.partitions);
      return `${clientId} owns ${partitions.join(" ")}`;
    });
    const counts = `${deliveries.distinctCount} of ${acks.count} records, at ${deliveries.positions}`;
    return `${counts}; ${owned.join("; ")}`;
  };
  await until(
    context,
    { what: "the group to read every record", timeoutMs: READ_MS_MAX, state },
    () => {
      member.throwFailure();
      report.progress(`${formatCount(deliveries.distinctCount)} records read by the group`);
      return deliveries.distinctCount >= acks.count ? true : undefined;
    },
  );
}
