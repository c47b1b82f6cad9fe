import {
  type ArchiveState,
  readTwice,
  skipGap,
  type StoredObject,
  type StoredPartition,
} from "@stratalog/archive";
import { CodedError } from "@stratalog/base";

/** Objects that travel side by side. They bound the memory. */
const AHEAD_OBJECTS = 4;

interface DownloadedObject {
  readonly object: StoredObject;
  readonly block: Awaited<ReturnType<StoredPartition["readAll"]>>;
  /** Its offsets below this one are deleted, or were in the object before it. */
  readonly fromOffset: number;
}

/** Downloads and verifies the objects from a state's start to its end, in order. */
export async function* downloadObjects(
  stored: StoredPartition,
  state: ArchiveState,
  topicName: string,
): AsyncGenerator<DownloadedObject> {
  let offset = skipGap(state, state.startOffset);
  if (offset >= state.endOffset) return;
  const ahead: Promise<DownloadedObject>[] = [];
  for await (const object of stored.baseAndChain(state)) {
    const fromOffset = offset;
    const reading = readTwice(() => stored.readAll(object));
    const download = reading.then((block) => ({ object, block, fromOffset }));
    // The failure is reported when this object is next.
    download.catch(() => {});
    offset = skipGap(state, object.endOffset);
    if (ahead.push(download) === AHEAD_OBJECTS) yield* ahead.splice(0, 1);
    if (offset >= state.endOffset) break;
  }
  if (offset !== state.endOffset) {
    const name = `${topicName}/${stored.place.partition}`;
    throw new CodedError(
      "STORAGE_DAMAGED",
      `the archive no longer has offset ${offset} of ${name}`,
    );
  }
  yield* ahead;
}
