/** Whose objects these are. */
export interface ArchivePlace {
  readonly topicId: string;
  readonly partition: number;
  /** How often the topic's archive was turned off before. Each turn has a folder of its own. */
  readonly turn: number;
}

/** What the name of an object says about it. */
export interface ObjectFacts {
  /** It has the committed records from here to `endOffset`. Its first batch may begin earlier. */
  readonly firstOffset: number;
  readonly endOffset: number;
  /** Size of all objects before it, deleted ones included. */
  readonly bytesBefore: number;
  /** The largest timestamp in it and before it. One in the future counts as the upload's time. */
  readonly maxTimestampMs: number;
  /** All its records were written by then. */
  readonly closedMs: number;
  /** Checksum of the log's batch that ends at `endOffset`; 0 when there is none. */
  readonly lastCrc: number;
}

/** An object of records in the store. */
export interface StoredObject extends ObjectFacts {
  readonly name: string;
  readonly sizeBytes: number;
}

const OFFSET_DIGITS = 14;
/** Names sort by their first field. */
const FIELDS = [
  ["endOffset", OFFSET_DIGITS],
  ["firstOffset", OFFSET_DIGITS],
  ["bytesBefore", OFFSET_DIGITS],
  ["maxTimestampMs", 12],
  ["closedMs", 12],
  ["lastCrc", 8],
] as const;
const OBJECT_NAME = new RegExp(
  `^${FIELDS.map(([, digits]) => `([0-9a-f]{${digits}})`).join("-")}$`,
);

/** The prefix of all objects of a topic under one cluster's id. */
export function topicFolder(clusterId: string, topicId: string): string {
  return `${clusterId}/${topicId}/`;
}

export function partitionFolder(clusterId: string, place: ArchivePlace): string {
  const { topicId, partition, turn } = place;
  return `${topicFolder(clusterId, topicId)}${partition}${turn === 0 ? "" : `.${turn}`}/`;
}

export function objectName(folder: string, facts: ObjectFacts): string {
  return folder + FIELDS.map(([field, digits]) => fixedHex(facts[field], digits)).join("-");
}

/** A listing after this name begins with the first object that ends above an offset. */
export function nameAfter(folder: string, offset: number): string {
  // The dot sorts behind the hyphen that follows the first field.
  return `${folder}${fixedHex(offset)}.`;
}

/** Undefined for anything else in the folder. Marks and bases sort behind the objects of records. */
export function parseObjectName(
  folder: string,
  { name, sizeBytes }: Pick<StoredObject, "name" | "sizeBytes">,
): StoredObject | undefined {
  const match = OBJECT_NAME.exec(name.slice(folder.length));
  if (match === null) return undefined;
  const at = (field: number): number => Number.parseInt(match[field] as string, 16);
  const offsets = { endOffset: at(1), firstOffset: at(2), bytesBefore: at(3) };
  return { name, sizeBytes, ...offsets, maxTimestampMs: at(4), closedMs: at(5), lastCrc: at(6) };
}

export function fixedHex(value: number, digits = OFFSET_DIGITS): string {
  return value.toString(16).padStart(digits, "0");
}
