/**
 * What idle Raft groups cost: three hosts in this process, joined by TCP on loopback, with real
 * timers and the default heartbeat, on a storage in memory.
 * `npm run bench -- idle-groups [-- --groups N] [--seconds N]`; needs --expose-gc for the heap.
 */
import { toolOptions } from "../scripts/tool-options.ts";
import {
  type BrokerId,
  brokerId,
  groupNumber,
  machineClock,
  machineRandom,
  machineTimers,
  type ReplicaEpoch,
  replicaNumber,
  silentLogger,
} from "@stratalog/base";
import { frameCodec } from "@stratalog/log-store";
import { type PeerAddress, PeerHub, RaftHost, TcpPeerLink } from "@stratalog/raft-host";
import { MemoryLogStorage, testHello } from "@stratalog/raft-host/testing";

const LOOPBACK = "127.0.0.1";
const IDS = [1, 2, 3].map(brokerId);
/** Long enough for the last commit hints to be stored and for all groups to rest. */
const SETTLE_MS = 4000;
const FORM_MS_MAX = 60_000;

interface Member {
  readonly host: RaftHost;
  readonly hub: PeerHub;
  readonly storage: MemoryLogStorage;
}

const pause = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
const replica = (broker: BrokerId): number =>
  replicaNumber({ brokerId: broker, replicaEpoch: 0 as ReplicaEpoch });

async function startMembers(): Promise<readonly Member[]> {
  const addresses = new Map<BrokerId, PeerAddress>();
  const members: Member[] = [];
  for (const self of IDS) {
    const shared = { timers: machineTimers, random: machineRandom, logger: silentLogger };
    const link = new TcpPeerLink({ ...shared, listen: { host: LOOPBACK, port: 0 } });
    const hub = new PeerHub({ self, link, timers: machineTimers, logger: silentLogger });
    const storage = new MemoryLogStorage({ afterSync: (sync) => void setTimeout(sync, 1) });
    const host = new RaftHost({
      ...shared,
      brokerId: self,
      clock: machineClock,
      storage,
      codec: frameCodec,
      peers: link,
    });
    hub.attach(host);
    link.setHello(testHello(self));
    const { port } = await hub.start();
    addresses.set(self, { host: LOOPBACK, port });
    host.start();
    members.push({ host, hub, storage });
  }
  for (const { hub } of members) hub.setPeers(addresses);
  return members;
}

/** Adds `count` groups to all hosts; each host is preferred for a third of them. */
async function addGroups(members: readonly Member[], count: number): Promise<void> {
  const replicas = IDS.map(replica);
  const listener = { onCommitted(): void {}, onRole(): void {} };
  for (let number = 0; number < count; number++) {
    const group = groupNumber(number);
    for (const [position, { host, storage }] of members.entries()) {
      storage.createGroup(group);
      const campaignAtOnce = number % IDS.length === position;
      const self = replica(IDS[position] ?? brokerId(1));
      host.addGroup({ group, replicas, self, appliedIndex: 0, listener, campaignAtOnce });
    }
    if (number % 100 === 99) await pause(5);
  }
}

const ledCount = (members: readonly Member[]): number =>
  members.reduce((sum, { host }) => sum + host.stats().leaderCount, 0);

function heapBytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

async function main(): Promise<void> {
  const { groups: count, seconds } = toolOptions({ groups: 5000, seconds: 10 });
  const members = await startMembers();
  await pause(300);
  const heapBefore = heapBytes();
  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  await addGroups(members, count);
  while (ledCount(members) < count) {
    if (performance.now() - startMs > FORM_MS_MAX) throw new Error("not all groups have a leader");
    await pause(20);
  }
  const formedMs = performance.now() - startMs;
  await pause(SETTLE_MS);
  const made = process.cpuUsage(startCpu);
  const madeMs = (made.user + made.system) / 1000 / members.length / count;
  const heapPerGroup = (heapBytes() - heapBefore) / members.length / count;
  const hibernating = members.map(({ host }) => host.stats().hibernatingCount);
  const cpu = process.cpuUsage();
  const idleStartMs = performance.now();
  await pause(seconds * 1000);
  const used = process.cpuUsage(cpu);
  const elapsedMs = performance.now() - idleStartMs;
  const share = (used.user + used.system) / 1000 / elapsedMs / members.length;
  console.log(`${count} groups on ${members.length} hosts, led after ${formedMs.toFixed(0)} ms`);
  console.log(`made: ${madeMs.toFixed(2)} ms of processor time a replica, until they rest`);
  console.log(`hibernating: ${hibernating.join(", ")}; still led: ${ledCount(members)}`);
  console.log(`idle: ${(share * 100).toFixed(2)} % of a core per host`);
  console.log(`heap: ${Math.round(heapPerGroup)} bytes per group and host`);
  const hasHeap = globalThis.gc !== undefined;
  if (!hasHeap) console.log("the heap was not collected: start with --expose-gc");
  process.exit(0);
}

await main();
