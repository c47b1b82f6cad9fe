import { type BrokerId, replicaIdentity, type Shaped, shape } from "@stratalog/base";

const count = shape.integer(0);

/** What one broker may still have of a partition's erased records. */
export const erasureReportShape = shape.object({
  /** The brokers and the partition's replicas in its metadata, joining ones included. */
  brokers: shape.list(count),
  placed: shape.list(count),
  /** The replica that runs there: none, or one. */
  running: shape.list(
    shape.object({ replica: count, erasedOffset: count, isDamaged: shape.flag, state: shape.text }),
  ),
  /** Other files and directories that may have the partition's records. */
  paths: shape.list(shape.text),
  /** Whether the write-ahead log may have records of a replica that no longer runs there. */
  isInWal: shape.flag,
});

export type ErasureReport = Shaped<typeof erasureReportShape>;

/** One place that may still have erased records. */
export interface ErasureWait {
  readonly kind: "broker" | "replica" | "files" | "archive" | "results";
  readonly brokerId: number | undefined;
  readonly message: string;
}

/**
 * What the erasure mark at an offset still waits for. A string stands for a broker that has not
 * answered, and says why. Every broker and replica that any report knows of must have reported, so
 * the asker's own metadata may be old.
 */
export function erasureWaits(
  offset: number,
  answers: ReadonlyMap<number, ErasureReport | string>,
): readonly ErasureWait[] {
  const reports = [...answers.values()].filter((answer) => typeof answer !== "string");
  const brokers = new Set([...answers.keys(), ...reports.flatMap((report) => report.brokers)]);
  const placed = [...new Set(reports.flatMap((report) => report.placed))];
  const waits = [...brokers].flatMap((brokerId): readonly ErasureWait[] => {
    const answer = answers.get(brokerId) ?? "it has just joined";
    if (typeof answer === "string") {
      return [
        { kind: "broker", brokerId, message: `broker ${brokerId} cannot confirm: ${answer}` },
      ];
    }
    const own = placed.filter((one) => replicaIdentity(one).brokerId === (brokerId as BrokerId));
    return waitsOf(brokerId, answer, own, offset);
  });
  if (waits.length > 0 || reports.some(({ running }) => running.length > 0)) return waits;
  return [{ kind: "replica", brokerId: undefined, message: "no replica of the partition runs" }];
}

function waitsOf(
  brokerId: number,
  { running: [running], paths, isInWal }: ErasureReport,
  placed: readonly number[],
  offset: number,
): readonly ErasureWait[] {
  const [broker, replica] = [`broker ${brokerId}`, `the replica on broker ${brokerId}`];
  const ofReplica = [
    placed.some((one) => one !== running?.replica) && `${replica} is being copied or opened`,
    running?.isDamaged === true && `${replica} is being repaired`,
    running !== undefined && running.erasedOffset <= offset && `${replica} ${running.state}`,
  ];
  const ofFiles = [
    ...paths.map((path) => `${broker} still has ${path} in its data directory`),
    isInWal && `${broker} has not replaced its write-ahead log yet`,
  ];
  const waits = (kind: ErasureWait["kind"], messages: readonly (string | false)[]) =>
    messages.flatMap((message) => (message === false ? [] : { kind, brokerId, message }));
  return [...waits("replica", ofReplica), ...waits("files", ofFiles)];
}
