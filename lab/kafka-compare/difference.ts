/** A field that differs, with its path: `topics.0.errorCode`. */
export interface Difference {
  readonly path: string;
  readonly kafka: string;
  readonly stratalog: string;
}

/** Texts for people, which each system words in its own way. */
const TEXT = "errorMessage";
/**
 * Fields that differ between any two clusters: ids, addresses, times, epochs. Whether a value is
 * absent is still compared.
 */
const MASKED = new Set([
  "clusterId",
  "topicId",
  "host",
  "port",
  "nodeId",
  "controllerId",
  "leaderId",
  "leaderEpoch",
  "producerId",
  "transactionStartTimeMs",
  "lastTimestamp",
  "memberId",
  "leader",
  "sessionId",
  "logDir",
  "totalBytes",
  "usableBytes",
]);
const NONE = new Set<unknown>([null, "", -1, "00000000-0000-0000-0000-000000000000"]);

/** The fields in which two answers differ. */
export function differencesOf(
  kafka: unknown,
  stratalog: unknown,
  path = "",
): readonly Difference[] {
  if (Array.isArray(kafka) && Array.isArray(stratalog)) {
    return differencesOf(byKey(kafka), byKey(stratalog), path);
  }
  if (isStruct(kafka) && isStruct(stratalog)) {
    const keys = new Set([...Object.keys(kafka), ...Object.keys(stratalog)]);
    return [...keys].flatMap((key) => {
      if (key === TEXT) return [];
      const below = path === "" ? key : `${path}.${key}`;
      if (!MASKED.has(key)) return differencesOf(kafka[key], stratalog[key], below);
      const [theirs, ours] = [NONE.has(kafka[key]), NONE.has(stratalog[key])];
      return theirs === ours
        ? []
        : [{ path: below, kafka: shown(kafka[key]), stratalog: shown(stratalog[key]) }];
    });
  }
  const [theirs, ours] = [shown(kafka), shown(stratalog)];
  return theirs === ours ? [] : [{ path, kafka: theirs, stratalog: ours }];
}

/** The elements of a list by name or partition, because Kafka gives most lists no order. */
function byKey(list: readonly unknown[]): Readonly<Record<string, unknown>> {
  const elements = list.map((element, at) => {
    const { name, topic, partitionIndex, partitionId } = isStruct(element) ? element : {};
    const key = name ?? topic ?? partitionIndex ?? partitionId;
    return [typeof key === "number" || typeof key === "string" ? key : at, element];
  });
  return Object.fromEntries(elements);
}

function isStruct(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !(value instanceof Uint8Array);
}

function shown(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  return JSON.stringify(value) ?? "absent";
}
