import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Loaded, useLoaded } from "../browser/loading.ts";
import { inWorker } from "../browser/worker-client.ts";
import { totalOf } from "../core/count-text.ts";
import { type PlacedRecord, payloadBytesOf } from "../core/record-row.ts";
import { type NewestRecords, readKeyBack } from "./key-index.ts";
import type { FeedState, RecordFeed } from "./record-feed.ts";

/** A history asks before it reads beyond either bound, and again after each further such amount. */
const ROUND_RECORDS = 200_000;
const ROUND_BYTES = 64 * 1024 * 1024;

/** The newest records of a key. They are read newest first, so the current state is never missing. */
export interface KeyRecords {
  /** Oldest first. */
  readonly records: readonly PlacedRecord[];
  readonly loaded: Loaded<unknown>;
  readonly isReading: boolean;
  /** Whether the key has no other record. */
  readonly isComplete: boolean;
  /** Set while the read waits at its bound. */
  readonly readEarlier: (() => void) | undefined;
}

/** Whether a read must ask before it goes on, and the function that lets it. */
function useBound(records: readonly PlacedRecord[]): readonly [boolean, () => void] {
  const [bound, setBound] = useState({ count: ROUND_RECORDS, sizeBytes: ROUND_BYTES });
  const sizeBytes = totalOf(records, payloadBytesOf);
  return [
    records.length >= bound.count || sizeBytes >= bound.sizeBytes,
    () => setBound({ count: records.length + ROUND_RECORDS, sizeBytes: sizeBytes + ROUND_BYTES }),
  ];
}

/** Reads a key's records by the topic's key index. */
export function useIndexedRecords(
  topic: string,
  key: () => Uint8Array,
): KeyRecords & { readonly revision: number | undefined } {
  const [later, setLater] = useState<NewestRecords>();
  const loaded = useLoaded(async () => await readKeyBack(topic, key(), later), [later]);
  const { data, error } = loaded;
  const { records = [], revision } = data ?? later ?? {};
  const [isAtBound, raiseBound] = useBound(records);
  const hasEarlier = data?.nextOffset !== undefined;
  const goesOn = hasEarlier && !isAtBound;
  useLayoutEffect(() => {
    if (goesOn) setLater(data);
  }, [data, goesOn]);
  return {
    records,
    revision,
    loaded,
    isReading: goesOn || (data === undefined && error === undefined),
    isComplete: data !== undefined && !hasEarlier,
    readEarlier: hasEarlier && isAtBound ? raiseBound : undefined,
  };
}

/** Loads the records that a search for a key finds, and keeps that search going. */
export function useFoundRecords(topic: string, feed: RecordFeed, state: FeedState): KeyRecords {
  const { status, rows, firstIndex, progress } = state;
  // The feed drops its first rows when it has many, so their records are kept here.
  const kept = useRef<readonly PlacedRecord[]>([]);
  const load = async () => {
    const later = kept.current;
    if (status === "reading") return undefined;
    const places = rows.slice(later.length - firstIndex);
    return (await inWorker("loadDecoded", topic, places)).toReversed().concat(later);
  };
  const loaded = useLoaded(load, [status === "reading" || rows]);
  const { data, error } = loaded;
  const records = (kept.current = data ?? kept.current);
  const [isAtBound, raiseBound] = useBound(records);
  const hasEarlier = data !== undefined && status === "resting";
  const goesOn = hasEarlier && !isAtBound;
  useLayoutEffect(() => {
    if (goesOn) void feed.more();
  }, [data, goesOn]);
  const lacksPartitions = progress !== undefined && progress.lost.size + progress.problems.size > 0;
  return {
    records,
    loaded,
    isReading: goesOn || (data === undefined && error === undefined),
    isComplete: data !== undefined && status === "done" && !lacksPartitions,
    readEarlier: hasEarlier && isAtBound ? raiseBound : undefined,
  };
}
