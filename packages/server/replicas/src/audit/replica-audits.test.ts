import { CodedError, encodeUtf8, replicaNumber, silentLogger, sleep } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { emptyImage } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { ReplicaAudits } from "./replica-audits.ts";

const LEADER = 1;
const GROUPS = Array.from({ length: 300 }, (_, group) => group);

/** A follower whose logs all wait for a leader that needs `readMs` for each of them. */
function followerOf(time: ManualTime, readMs: number): ReplicaAudits {
  const descriptor = { kind: "coordinator" };
  const hardState = { term: 1, commit: 1 };
  const log = { descriptor, firstIndex: 1, lastIndex: 1, hardState, term: () => 1 };
  const call = async (_peer, _method, body, { timeoutMs }) => {
    const queries = JSON.parse(Buffer.from(body).toString());
    const neededMs = queries.length * readMs;
    await sleep(time, Math.min(neededMs, timeoutMs));
    if (neededMs > timeoutMs) throw new CodedError("REQUEST_TIMED_OUT", "no answer");
    const answers = queries.map(({ group }) => ({ group, term: 1, lastIndex: 1, samples: [] }));
    return encodeUtf8(JSON.stringify(answers));
  };
  const replica = { role: "follower", self: replicaNumber({ brokerId: 2, replicaEpoch: 1 }) };
  const audits = new ReplicaAudits({
    hub: { calls: { call, handle: () => {} }, listen: () => {}, gossip: { on: () => {} } },
    host: { group: () => replica },
    logs: { groups: () => GROUPS.map((group) => ({ group, descriptor })), group: () => log },
    timers: time,
    logger: silentLogger,
    image: emptyImage,
  });
  audits.start();
  replica.leader = replicaNumber({ brokerId: LEADER, replicaEpoch: 1 });
  return audits;
}

it.each([0.5, 50, 500])(
  "releases all logs when the leader needs %d ms for each",
  async (readMs) => {
    const time = new ManualTime();
    const audits = followerOf(time, readMs);
    const heldCount = () => GROUPS.filter((group) => audits.holds(group, LEADER)).length;
    expect(heldCount()).toBe(GROUPS.length);
    while (heldCount() > 0 && time.monotonicMs() < 300_000) {
      time.advance(250);
      await settle();
    }
    expect(heldCount()).toBe(0);
  },
);
