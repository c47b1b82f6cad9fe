import { brokerId, encodeJson, randomUuid, silentLogger } from "@stratalog/base";
import { ManualTime, settle, testRandom } from "@stratalog/base/testing";
import { PeerHub } from "@stratalog/raft-host";
import { MemoryPeerNetwork } from "@stratalog/raft-host/testing";
import { expect, it } from "vitest";
import { CONTROLLER_RELAY, CONTROLLER_SUBMIT, serveController } from "./controller-server.ts";
import type { ControllerReplica } from "./metadata-machine.ts";

const [VOTER, MEMBER, GUEST] = [1, 2, 3];

function registration(id: number): object {
  const uuid = randomUuid(testRandom);
  const ids = { brokerId: id, clusterId: uuid, directoryId: uuid, incarnation: uuid };
  return {
    type: "register-broker",
    ...ids,
    clientListeners: [],
    peerAddress: { host: "127.0.0.1", port: 1 },
  };
}

it.each([CONTROLLER_SUBMIT.method, CONTROLLER_RELAY.method])(
  "%s takes from a guest only its own registration",
  async (method) => {
    const timers = new ManualTime();
    const network = new MemoryPeerNetwork(timers);
    const start = async (id: number) => {
      const self = brokerId(id);
      const isMember = (broker: number): boolean => broker !== GUEST;
      const hub = new PeerHub({
        self,
        link: network.link(self),
        timers,
        logger: silentLogger,
        isMember,
      });
      await hub.start();
      return hub.calls;
    };
    const [voter, member, guest] = [await start(VOTER), await start(MEMBER), await start(GUEST)];
    const replica = { isLeader: true, role: {}, submit: () => Promise.resolve({}) };
    serveController(voter, () => replica as unknown as ControllerReplica);
    const outcome = async (calls: PeerHub["calls"], command: object): Promise<string> => {
      const answer = calls
        .call(brokerId(VOTER), method, encodeJson(command), { timeoutMs: 100 })
        .then(
          () => "done",
          (error: Error) => error.message,
        );
      for (let step = 0; step < 10; step++) {
        timers.advance(10);
        await settle();
      }
      return answer;
    };
    const opening = { type: "change-access", change: { type: "set-mode", mode: "open" } };
    expect(await outcome(member, opening)).toBe("done");
    expect(await outcome(guest, registration(GUEST))).toBe("done");
    for (const command of [opening, registration(MEMBER)]) {
      expect(await outcome(guest, command)).toBe("broker 3 is not registered (yet)");
    }
  },
);
