import { groupNumber, present, SeededRandom } from "@stratalog/base";
import type { Frame } from "../core/frame.ts";
import type { GroupLog } from "../io/groups/group-log.ts";
import type { LogStoreOptions } from "../io/store-options.ts";
import { compressLog } from "./compress-log.ts";
import { nextPlace, plainFrame } from "./frames.ts";
import { keyedFrame, type Update } from "./keyed-log.ts";
import { StoreFixture } from "./store-fixture.ts";

export const EVENT_GROUP = groupNumber(1);
const OPTIONS = { segmentBytes: 200_000, walFileBytes: 1 << 20 };

/** A replica whose closed segments have several blocks each, and whose frames are only on the disk. */
export class EventLog {
  fixture: StoreFixture;
  readonly #options: Partial<LogStoreOptions>;

  private constructor(fixture: StoreFixture, options: Partial<LogStoreOptions>) {
    this.fixture = fixture;
    this.#options = options;
  }

  /** Single events, with a command, a new term and a batch larger than a block among them. */
  static async open(options: Partial<LogStoreOptions> = {}, count = 1_500): Promise<EventLog> {
    const all = { ...OPTIONS, ...options };
    const replica = new EventLog(await StoreFixture.open(all), all);
    await replica.fixture.group(EVENT_GROUP);
    const random = new SeededRandom(1);
    const event = (at: number): Update => [
      `k${at}`,
      `event ${at}; ${"the usual text ".repeat(random.below(30))}${random.below(1e9)}`,
    ];
    const batches = Array.from({ length: count }, (_, at) =>
      Array.from({ length: at === 700 ? 400 : 1 + Number(at % 9 === 0) }, () => event(at)),
    );
    await replica.append(batches);
    return replica.restart();
  }

  get log(): GroupLog {
    return this.fixture.store.view(EVENT_GROUP);
  }

  /** The files of the log's segments, oldest first. */
  get files(): readonly { readonly path: string; readonly bytes: Uint8Array }[] {
    const files = [...this.fixture.fileSystem.files()].filter(([path]) => path.endsWith(".seg"));
    return files
      .map(([path, bytes]) => ({ path, bytes }))
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  async append(batches: readonly (readonly Update[])[]): Promise<void> {
    const frames: Frame[] = [];
    let place = nextPlace(this.log, Math.max(1, this.log.hardState.term));
    const add = (frame: Frame): void => {
      frames.push(frame);
      place = { ...place, index: frame.index + 1, baseOffset: frame.baseOffset + frame.span };
    };
    for (const [at, updates] of batches.entries()) {
      if (at % 250 === 99) add(plainFrame((place = { ...place, term: place.term + 1 }), "noop"));
      add(keyedFrame(place, updates));
    }
    const hardState = { term: place.term, vote: 0, commit: place.index - 1 };
    await this.fixture.write([{ group: EVENT_GROUP, frames, hardState }]);
    this.log.appliedIndex = hardState.commit;
  }

  /** Stops and starts the store, which empties its caches. */
  async restart(): Promise<this> {
    await this.fixture.store.close();
    this.fixture = await this.fixture.restart(this.#options);
    this.log.appliedIndex = this.log.lastIndex;
    return this;
  }

  /** Another replica with the same files, which costs much less than writing them again. */
  async copy(options: Partial<LogStoreOptions> = {}): Promise<EventLog> {
    const all = { ...this.#options, ...options };
    const copy = new EventLog(await this.fixture.restart(all), all);
    copy.log.appliedIndex = copy.log.lastIndex;
    return copy;
  }

  async compress(): Promise<this> {
    await compressLog(this.fixture.store, this.log);
    return this;
  }

  /** Flips a bit of a segment's file. A negative position counts from the end. */
  flip(segment: number, position: number): void {
    const { path, bytes } = present(this.files[segment], "segment");
    const at = (position + bytes.length) % bytes.length;
    this.fixture.fileSystem.damage(path, at, Uint8Array.of((bytes[at] ?? 0) ^ 1));
  }
}
