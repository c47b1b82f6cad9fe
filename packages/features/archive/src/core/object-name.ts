/** Identifies the folder of one partition's archive. */
export interface ArchivePlace {
  readonly topicId: string;
  readonly partition: number;
  /** See `ArchiveSettings.generation`. Each generation has its own folder. */
  readonly generation: number;
}

/** The fields that are encoded in an object's name. */
export interface ObjectNameFields {
  /**
   * The object has the committed records from here to `endOffset`. Its first batch may begin
   * earlier.
   */
  readonly firstOffset: number;
  readonly endOffset: number;
  /** The total size of all earlier objects, including deleted ones. */
  readonly bytesBefore: number;
  /** The largest timestamp in this and all earlier objects, capped at the time of the upload. */
  readonly maxTimestampMs: number;
  /** All of the object's records had been written by this time. */
  readonly closedMs: number;
  /** Checksum of the log's batch that ends at `endOffset`; 0 when there is none. */
  readonly lastCrc: number;
}

/** An object of records in the store. */
export interface StoredObject extends ObjectNameFields {
  readonly name: string;
  readonly sizeBytes: number;
  /** The listing says that the object is in cold storage. */
  readonly isCold?: true;
}

const OFFSET_DIGITS = 14;
/** The fields of a name with their numbers of hex digits. Names sort by `endOffset`. */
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
  const { topicId, partition, generation } = place;
  return `${topicFolder(clusterId, topicId)}${partition}${generation === 0 ? "" : `.${generation}`}/`;
}

/** The prefixes of a partition's objects in all generations. */
export function generationPrefixes(
  clusterId: string,
  { topicId, partition }: Omit<ArchivePlace, "generation">,
): readonly string[] {
  return ["/", "."].map((separator) => topicFolder(clusterId, topicId) + partition + separator);
}

export function objectName(folder: string, fields: ObjectNameFields): string {
  return folder + FIELDS.map(([field, digits]) => fixedHex(fields[field], digits)).join("-");
}

/**
 * A listing that starts after the returned name begins with the first object that ends above
 * `offset`.
 */
export function nameAfter(folder: string, offset: number): string {
  // The dot sorts behind the hyphen that follows the first field.
  return `${folder}${fixedHex(offset)}.`;
}

/**
 * Returns undefined for other names. Those in a partition's folder sort after the objects of records.
 */
export function parseObjectName(
  folder: string,
  listed: Omit<StoredObject, keyof ObjectNameFields>,
): StoredObject | undefined {
  const match = OBJECT_NAME.exec(listed.name.slice(folder.length));
  if (match === null) return undefined;
  const at = (field: number): number => Number.parseInt(match[field] as string, 16);
  const offsets = { endOffset: at(1), firstOffset: at(2), bytesBefore: at(3) };
  return { ...listed, ...offsets, maxTimestampMs: at(4), closedMs: at(5), lastCrc: at(6) };
}

/** Whether a name in any folder is that of an object of records. */
export function holdsRecords(name: string): boolean {
  return OBJECT_NAME.test(name.slice(name.lastIndexOf("/") + 1));
}

export function fixedHex(value: number, digits = OFFSET_DIGITS): string {
  return value.toString(16).padStart(digits, "0");
}
