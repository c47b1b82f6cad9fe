import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import type { Chunks } from "../core/partition-snapshot.ts";
import type { KeyedPart, PartContext } from "../io/parts/part.ts";

const COMMAND = "count";
const PAGE_SIZE = 2;

/** The command of `CountingPart`. */
export const COUNT = { kind: "command", payload: encodeUtf8(COMMAND), span: 0 } as const;

/** Where a counted command stands in the log. */
export type Counted = Pick<Frame, "index" | "baseOffset">;

/** The smallest keyed part: it lists its commands, so one that is lost or doubled shows. */
export class CountingPart implements KeyedPart {
  readonly name = "counting";
  firstNeededOffset: number | undefined;
  counted: Counted[] = [];
  protected readonly context: PartContext;
  #pages = new Map<string, Uint8Array>();
  #isProposing = false;

  constructor(context: PartContext) {
    this.context = context;
  }

  /** Proposes a command, unless one is in flight. */
  propose(): void {
    if (this.#isProposing) return;
    this.#isProposing = this.context.state.replication.propose(COUNT).ok;
  }

  ownsCommand(payload: Uint8Array): boolean {
    return decodeUtf8(payload) === COMMAND;
  }

  applyCommand({ index, baseOffset }: Frame): void {
    this.#pages.delete(String(Math.floor(this.counted.length / PAGE_SIZE)));
    this.counted.push({ index, baseOffset });
    this.#isProposing = false;
  }

  save(): Chunks | undefined {
    const pages = pagesOf(this.counted, this.#pages);
    this.#pages = new Map(pages);
    return pages;
  }

  restore(pages: Chunks | undefined): void {
    this.#pages = new Map(pages);
    this.counted = [...this.#pages.values()].flatMap((page): Counted[] =>
      JSON.parse(decodeUtf8(page)),
    );
  }

  dropProposed(): void {
    this.#isProposing = false;
  }
}

/** The chunks of a `CountingPart`. Those in `unchanged` are not encoded again. */
export function pagesOf(counted: readonly Counted[], unchanged?: Chunks): Chunks | undefined {
  const pages = new Map<string, Uint8Array>();
  for (let at = 0; at < counted.length; at += PAGE_SIZE) {
    const name = String(at / PAGE_SIZE);
    const page = counted.slice(at, at + PAGE_SIZE);
    pages.set(name, unchanged?.get(name) ?? encodeUtf8(JSON.stringify(page)));
  }
  return pages.size === 0 ? undefined : pages;
}
