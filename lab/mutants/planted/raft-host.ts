import { posix } from "node:path";
import type { Mutant } from "../mutant.ts";

/** A bug: its story, its file in raft-host, what stands there, what the bug makes of it. */
type Row = readonly [id: string, file: string, find: string, replace: string];

/**
 * One-line bugs of the core's caller: what must wait for the disk, what must reach it, what
 * must leave, and when to tick and to campaign.
 */
const HOST: readonly Row[] = [
  [
    "what waits for a write leaves before the write is durable",
    "io/ready-loop.ts",
    "this.#batches.add(group, work.write, work.responses);",
    "void (this.#batches.add(group, work.write, []), unblocked.push({ group, responses: work.responses }));",
  ],
  ["a truncation does not reach the storage", "io/group-storage.ts", "      truncateFrom,\n", ""],
  [
    "term and vote are not stored when there are no entries",
    "io/group-storage.ts",
    " && !this.#changesTermOrVote(hardState)) {",
    ") {",
  ],
  [
    "a snapshot does not replace the stored log",
    "io/group-storage.ts",
    "      reset: snapshot === undefined ? undefined : resetTo(snapshot),\n",
    "",
  ],
  [
    "the log is cut before the listener has stored the snapshot",
    "io/hosted-group.ts",
    "    if (!(stored instanceof Promise)) return true;\n",
    "    if (stored !== null) return true;\n",
  ],
  [
    "frames are written whatever offset they begin at",
    "io/entry-framer.ts",
    "if (nextOffset !== undefined && baseOffset !== nextOffset) {",
    "if (nextOffset === -1) {",
  ],
  ["a no-op takes an offset", "io/entry-framer.ts", "      span: 0,\n", "      span: 1,\n"],
  [
    "entries that are gone still count as durable",
    "io/group-storage.ts",
    "    this.#durableIndex = Math.min(this.#durableIndex, fromIndex - 1);\n",
    "",
  ],
  [
    "a completion speaks for entries that replaced the written ones",
    "io/group-storage.ts",
    "      this.#lastIndexes[position] = Math.min(lastIndex, fromIndex - 1);\n",
    "      this.#lastIndexes[position] = lastIndex;\n",
  ],
  [
    "what was applied in an earlier life is delivered again",
    "io/applier.ts",
    "      if (entry.index > delivery.index) {\n",
    "      if (entry.index > 0) {\n",
  ],
  [
    "every record takes one offset",
    "io/leadership.ts",
    "    this.#nextOffset += span;\n",
    "    this.#nextOffset += 1;\n",
  ],
  [
    "the budget for proposals is never given back",
    "io/leadership.ts",
    "    if (term !== this.#term) return;\n",
    "    if (term >= 0) return;\n",
  ],
  [
    "reads wait for ever when leadership is lost",
    "io/hosted-group.ts",
    "    this.#reads.rejectAll();\n",
    "",
  ],
  ["messages stay in the outbox", "io/outbox.ts", "    this.#waiting.clear();\n", ""],
  [
    "appends share the lane of heartbeats",
    "io/outbox.ts",
    'return type === "append" || type === "snapshot-part" ? "bulk" : "control";',
    'return type === "snapshot-part" ? "bulk" : "control";',
  ],
  [
    "a refused connection is no evidence",
    "io/raft-host.ts",
    '    if (reason === "refused") this.#elections.handleDead(peer, this.#groups.values());\n',
    "",
  ],
  [
    "a process that stood still ticks before it reads its sockets",
    "io/liveness/tick-source.ts",
    "    if (elapsedMs >= stallMs) {\n",
    "    if (elapsedMs < 0) {\n",
  ],
  [
    "a new group waits for an election timeout",
    "io/liveness/elections.ts",
    "    if (options.campaignAtOnce === true || members.candidates.length === 1) {\n",
    "    if (members.candidates.length === 1) {\n",
  ],
  [
    "what a dead leader had sent brings it back",
    "io/liveness/elections.ts",
    "      node.forgetLeader();\n",
    "",
  ],
  [
    "the replica with the longest log waits like the others",
    "io/liveness/elections.ts",
    "    this.#schedule.hasten(group, this.#options.random.below(REFUSED_JITTER_MS));\n",
    "",
  ],
  [
    "whoever is asked for a vote begins an election of its own",
    "io/liveness/elections.ts",
    "      this.#schedule.postpone(group, ASKED_MS);\n",
    "",
  ],
  [
    "a request for a vote is lost when it comes before the evidence",
    "io/liveness/elections.ts",
    "    hosted.receive(early.message);\n",
    "",
  ],
  [
    "candidates come in any order after a silence",
    "io/liveness/election-order.ts",
    "    return first + random(width);\n",
    "    return random(bound);\n",
  ],
  [
    "a replica that stops tells nobody",
    "io/liveness/stopped-replicas.ts",
    "    for (const other of others) this.#notify(group, self, other);\n",
    "",
  ],
  [
    "what a stopped leader had sent brings it back",
    "io/inbox.ts",
    "    if (hosted.stoppedPeers.wasSentBeforeStop(message.from, this.#nowMs)) return;\n",
    "",
  ],
  [
    "a membership change is made twice after a restart",
    "io/applier.ts",
    "      if (entry.index <= members.current.index) continue;\n",
    "",
  ],
  [
    "a group at rest is not woken by what happens in it",
    "io/raft-host.ts",
    "    this.#hibernation.wake(group);\n",
    "",
  ],
  [
    "followers rest for ever under a leader that fell silent",
    "io/liveness/hibernation.ts",
    "      if (this.#tickCount - link.heartbeatTick > patienceTicks) this.#wakeSilent(link);\n",
    "",
  ],
  [
    "a leader that nobody answers rests for ever",
    "io/liveness/hibernation.ts",
    "      if (this.#tickCount - link.responseTick > silenceTicks) this.#noteSilence(link);\n",
    "",
  ],
  [
    "a leader without a majority rests for ever with one follower",
    "io/liveness/group-hibernation.ts",
    "left.length > 0 && this.#isMajorityWith(left)",
    "left.length > 0",
  ],
  [
    "followers are not told that their leader was taken off its host",
    "io/liveness/hibernation.ts",
    "      link.isReset = true;\n      this.#wakeAll(link.ledGroups);\n",
    "      this.#wakeAll(link.ledGroups);\n",
  ],
  [
    "a replica whose host is back is not brought up to date",
    "io/raft-host.ts",
    "    this.#hibernation.handlePeerUp(peer);\n",
    "",
  ],
  [
    "a follower rests while it has work",
    "io/liveness/group-hibernation.ts",
    "    return isAsked && this.isSettled;\n",
    "    return isAsked;\n",
  ],
  [
    "a full slab of small messages is used again",
    "../../../formats/base/src/slab-memory.ts",
    "this.#slab = new ArrayBuffer(SLAB_BYTES);",
    "if (this.#slab.byteLength === 0) this.#slab = new ArrayBuffer(SLAB_BYTES);",
  ],
];

/** The planted bugs of raft-host, a part of the suite `raft`. */
export const PLANTED_IN_RAFT_HOST: readonly Mutant[] = HOST.map(([id, file, find, replace]) => ({
  id: `host: ${id}`,
  path: posix.join("packages/log/raft-host/src", file),
  find,
  replace,
}));
