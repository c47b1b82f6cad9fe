import type { RecordHeader } from "@stratalog/record-batch";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { GroupsInFront } from "./core/groups-in-front.ts";

/**
 * Each result of a transform has this header. Its text is the time of the result's input, and then
 * the JSON of the groups that it comes from, such as `1799580000000["rekey","match"]`.
 */
const INPUT_HEADER = "stratalog.input";

/**
 * The time of a record. For a result of another transform that is its input's time, because its own
 * timestamp only tells when that transform ran. `inFront` learns of the groups that it comes from.
 */
export function recordTimeMs(
  record: ConsumedRecord<unknown, unknown>,
  inFront?: GroupsInFront,
): number {
  const header = record.header(INPUT_HEADER);
  if (header === undefined) return record.timestamp;
  const timeMs = Number.parseInt(header, 10);
  if (!Number.isSafeInteger(timeMs)) return record.timestamp;
  inFront?.addList(header.slice(header.indexOf("[")));
  return timeMs;
}

/** Gives the results of one transform their header. */
export class ResultHeaders {
  readonly #inFront: GroupsInFront;
  /** The records of a batch mostly have one time, so their results share one header. */
  #last = { timeMs: Number.NaN, listText: "", headers: [] as readonly RecordHeader[] };

  constructor(inFront: GroupsInFront) {
    this.#inFront = inFront;
  }

  /** A result's own headers, and the one for its time. A handler may have copied its input's. */
  addTo(own: readonly RecordHeader[], timeMs: number): readonly RecordHeader[] {
    const { listText } = this.#inFront;
    if (timeMs !== this.#last.timeMs || listText !== this.#last.listText) {
      const headers = [{ key: INPUT_HEADER, value: Buffer.from(`${timeMs}${listText}`) }];
      this.#last = { timeMs, listText, headers };
    }
    const { headers } = this.#last;
    if (own.length === 0) return headers;
    return [...own.filter(({ key }) => key !== INPUT_HEADER), ...headers];
  }
}
