import type { Mutant } from "../mutant.ts";

const CHAOS = "node -C @stratalog/source lab/chaos/main.ts --source --from 1 --patience 45".split(
  " ",
);

/** Bugs that `chaos` must find on real processes. Each check names the fault, to save time. */
export const PLANTED_FOR_CHAOS: readonly Mutant[] = [
  {
    id: "a write is lost, because the leader alone acknowledges it",
    path: "packages/log/partition/src/io/appender.ts",
    find: 'acks: request.acks === "leader" ? "leader" : "all",',
    replace: 'acks: "leader",',
    checks: [
      { name: "isolated leaders", command: [...CHAOS, "--faults=isolated leader", "--rounds=8"] },
    ],
  },
  {
    id: "a client stays with a frozen entry broker",
    path: "packages/client/src/grpc/bulk-channel.ts",
    find: "session.setLocalWindowSize(WINDOW_BYTES);",
    replace: "session.setLocalWindowSize(WINDOW_BYTES); if (guard.brokerId !== undefined) return;",
    checks: [
      { name: "an outage", command: [...CHAOS, "--rounds=0", "--outage=frozen", "--one-address"] },
    ],
  },
];
