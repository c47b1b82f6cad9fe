/**
 * The order of a graceful stop. Clients are sent away and leaderships handed over while everything
 * still works. Then the ports close, then Raft, so that nothing more is acknowledged, and then the
 * acknowledged records are sealed.
 */
export const STOP_ORDER = [
  "witnesses",
  "announcement",
  "access",
  "upgrade",
  "repairs",
  "preferred leaders",
  "drain",
  "disk watch",
  "leaderships",
  "client port",
  "leader gossip",
  "leadership log",
  "full disks",
  "replica reports",
  "address watch",
  "read leases",
  "controller changes",
  "raft host",
  // The ballast is a file that reserves disk space. Its step precedes the components that save
  // state when they close: they would wait for space on a full disk.
  "ballast",
  "clock",
  "witness record",
  "scrub",
  "cleaner",
  "mender",
  "cleaner thread",
  "copies",
  "replicas",
  "archive",
  "object store",
  "queue recoder",
  "index threads",
  "controller",
  "stored metadata",
  "peers",
  "http port",
  "metrics",
  "free space",
  "kept files",
  "exposure warning",
  "certificate watch",
  "deadlines",
  "old files",
  "log store",
  "data directory",
] as const;

export type StopStep = (typeof STOP_ORDER)[number];
