import type { Mutant } from "../mutant.ts";

/** Bugs for the simulation of queues. */
export const PLANTED_IN_QUEUES: readonly Mutant[] = [
  {
    id: "records are sent before their take commits",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "[commands.confirmed(), readRecords",
    replace: "[void commands.confirmed().catch(() => {}), readRecords",
  },
  {
    id: "a new leader counts a lock from the old leader's take",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "    this.scanner = new Scanner(",
    replace:
      "    for (const [token, { takenMs, lockMs }] of draft.state.locks) {\n      this.#locks.set(token, takenMs + lockMs - clock.wallMs());\n    }\n    this.scanner = new Scanner(",
  },
  {
    id: "a renewal is answered without a quorum",
    path: "packages/features/queues/src/io/queue-part.ts",
    find: "    await leader.commands.confirmed();\n    return ended;",
    replace: "    return ended;",
  },
  {
    id: "a leader answers without a quorum when it has nothing to write",
    path: "packages/features/queues/src/io/command-stream.ts",
    find: "this.#context.state.replication.confirmLeadership()",
    replace: "Promise.resolve()",
  },
  {
    id: "done with an old lock is accepted",
    path: "packages/features/queues/src/core/dispatcher.ts",
    find: "return holder.token === token;",
    replace: "return holder.token <= token;",
  },
  {
    id: "a job goes out again before the end of its lock commits",
    path: "packages/features/queues/src/io/command-stream.ts",
    find: "    if (hasCommands) {\n      calls.index = index;",
    replace:
      "    if (hasCommands) {\n      calls.index = index;\n      if (this.#waiting.size > 1) calls.answer.resolve();",
  },
  {
    id: "commands below the state's index are applied again",
    path: "packages/log/partition/src/io/parts/part-set.ts",
    find: "if (index <= slot.index) return false;",
    replace: "if (index <= slot.index && !slot.isKeyed) return false;",
  },
  {
    id: "the index of the queues in a snapshot is one too high",
    path: "packages/log/partition/src/io/parts/part-set.ts",
    find: "parts.set(part.name, { index, chunks })",
    replace: "parts.set(part.name, { index: end ? index : index + 1, chunks })",
  },
  {
    id: "a copy comes without the state of the queues",
    path: "packages/log/partition/src/io/partition-replica.ts",
    find: "undefined : this.#parts.handOver(end);",
    replace:
      "undefined : end.index === this.appliedIndex ? this.#parts.handOver(end) : new TextEncoder().encode(JSON.stringify({ version: 1, ...end, logStartOffset: 0, producers: [] }));",
  },
  {
    id: "the done offset jumps over a locked job",
    path: "packages/features/queues/src/core/queue-state.ts",
    find: "return this.jobs.runAfter(0)?.offset ?? this.scannedTo;",
    replace:
      'return [...this.jobs.runs(["waiting", "delayed", "folded", "retrying", "dead"])][0]?.offset ?? this.scannedTo;',
  },
  {
    id: "a delay counts as an attempt",
    path: "packages/features/queues/src/core/dispatcher.ts",
    find: "const isCounted = failure !== undefined;",
    replace: "const isCounted = failure !== undefined || delayMs > 0;",
  },
  {
    id: "due times are lost with leadership",
    path: "packages/features/queues/src/core/dispatcher.ts",
    find: "    const ranges = new Map(",
    replace:
      '    const timed = ascending([...jobs.runs(["retrying"])]);\n    if (timed.length > 0) draft.decide({ type: "due", ranges: timed });\n    const ranges = new Map(',
  },
  {
    id: "a revived job keeps its attempts",
    path: "packages/features/queues/src/core/queue-state.ts",
    find: "stamp: change.timeMs, failedCount: 0,",
    replace: "stamp: change.timeMs,",
  },
  {
    id: "a job goes out before its time",
    path: "packages/features/queues/src/core/intake.ts",
    find: "[dueMs > nowMs ? later",
    replace: "[dueMs > nowMs + 50 ? later",
  },
  {
    id: "tokens begin again after a restart",
    path: "packages/features/queues/src/core/queue-snapshot.ts",
    find: "set.lastToken = root.number();",
    replace: "root.number();",
  },
  {
    id: "the oldest job goes first, whatever the priorities",
    path: "packages/features/queues/src/core/job-picker.ts",
    find: "if (urgent === oldest) return",
    replace: "if (true) return",
  },
  {
    id: "urgent jobs starve the others",
    path: "packages/features/queues/src/core/job-picker.ts",
    find: "const OVERTAKINGS_MAX = 15;",
    replace: "const OVERTAKINGS_MAX = 1e6;",
  },
  {
    id: "a job that comes back is not found again",
    path: "packages/features/queues/src/core/job-table.ts",
    find: 'if (after?.state === "waiting") {',
    replace: 'if (after?.state === "waiting" && before?.state !== "locked") {',
  },
  {
    id: "a job that waits for its next attempt does not hold its key",
    path: "packages/features/queues/src/core/key-order.ts",
    find: ' || run?.state === "retrying") return "holder";',
    replace: ') return "holder";',
  },
  {
    id: "a new leader forgets which keys are out",
    path: "packages/features/queues/src/core/key-order.ts",
    find: '["waiting", "locked", "retrying",',
    replace: '["waiting", "retrying",',
  },
  {
    id: "a dead job holds its key",
    path: "packages/features/queues/src/core/key-order.ts",
    find: 'if (run?.state !== "waiting") return undefined;',
    replace: 'if (run?.state !== "waiting") return run?.state === "dead" ? "holder" : undefined;',
  },
  {
    id: "a folded run is due with its last job",
    path: "packages/features/queues/src/core/job-run.ts",
    find: "Math.min(dueMsOf(a), dueMsOf(b))",
    replace: "Math.max(dueMsOf(a), dueMsOf(b))",
  },
  {
    id: "retention does not wait for a queue",
    path: "packages/log/partition/src/io/parts/log-start.ts",
    find: "Math.min(highWatermark, firstKept)",
    replace: "highWatermark",
  },
  {
    id: "records go when the fastest queue has done them",
    path: "packages/features/queues/src/core/hold.ts",
    find: "if (offset < (hold?.offset ?? Infinity))",
    replace: "if (offset < Infinity && offset > (hold?.offset ?? -1))",
  },
  {
    id: "jobs that are lost to a deletion are not counted",
    path: "packages/features/queues/src/core/queue-state.ts",
    find: "this.lostCount += run.count;",
    replace: "",
  },
  {
    id: "a schedule stays silent after a clock was far ahead",
    path: "packages/features/queues/src/core/schedules/used-times.ts",
    find: "used.findLast(({ fromMs }) => fromMs <= timeMs)",
    replace: "used.at(-1)",
  },
  {
    id: "a unique job starts although an unscanned record replaces it",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "this.keys?.isUpToDate === false",
    replace: "this.keys?.isStalled === true",
  },
  {
    id: "a new leader forgets the keys of unique jobs",
    path: "packages/features/queues/src/core/unique/keyed-jobs.ts",
    find: "for (const run of jobs.runs(RUN_STATES)) this.#onChange(undefined, run);",
    replace: "",
  },
  {
    id: "a unique job replaces a stored one with the same hash",
    path: "packages/features/queues/src/core/unique/keyed-jobs.ts",
    find: "return isSameKey(key, read.get(other) ?? this.#table.cachedKey(keyHash, other));",
    replace: "return true;",
  },
  {
    id: "a unique job replaces one of its batch with the same hash",
    path: "packages/features/queues/src/core/unique/keyed-jobs.ts",
    find: "sameHash.find(({ key }) => isSameKey(key, job.key))",
    replace: "sameHash[0]",
  },
  {
    id: "maxRunning counts locks instead of jobs",
    path: "packages/features/queues/src/core/throttle/throttle.ts",
    find: "this.#draft.state.jobs.counts.locked",
    replace: "this.#draft.state.locks.size",
  },
  {
    id: "an aborted job waits again when its lock expires",
    path: "packages/features/queues/src/core/dispatcher.ts",
    find: "const staying = removeAborted(this.#draft, held);",
    replace: "const staying = held;",
  },
  {
    id: "a scan drops a job's own attempts and backoff",
    path: "packages/features/queues/src/core/intake.ts",
    find: "retry: jobs.retry,",
    replace: "",
  },
  {
    id: "waiting workers are not woken",
    path: "packages/features/queues/src/io/queue-leader-state.ts",
    find: "if (hasWork) this.#onWork();",
    replace: "",
  },
  {
    id: "a job that is locked early goes out after any confirmation of its leader",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "overdue.promise]",
    replace: "overdue.promise, context.state.replication.confirmLeadership()]",
  },
  {
    id: "a job that is locked early is read before its record commits",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "if (!isReadable)",
    replace: "if (false)",
  },
  {
    id: "an early scan takes a compressed batch for unreadable",
    path: "packages/features/queues/src/core/proposed-scan.ts",
    find: 'compressionTypeOf(batch, 0) !== "none"',
    replace: "false",
  },
  {
    id: "a dead job counts as cancelled once it is removed",
    path: "packages/features/queues/src/core/queue-state.ts",
    find: 'state === "dead" ? "dead" : "cancelled"',
    replace: '"cancelled"',
  },
  {
    id: "a snapshot forgets which jobs have not succeeded",
    path: "packages/features/queues/src/core/queue-snapshot.ts",
    find: "new OutcomeTable(knownFrom, pages)",
    replace: "new OutcomeTable(knownFrom)",
  },
  {
    id: "an aborted job counts as done",
    path: "packages/features/queues/src/core/queue-state.ts",
    find: '(run) => this.outcomes?.add(run, "cancelled")',
    replace: "undefined",
  },
  {
    id: "a wait is forgotten when its long poll ends",
    path: "packages/client/src/queues/outcome-poll.ts",
    find: "if (number === this.#lastCallNumber) this.#needsCall = true;",
    replace: "",
  },
  {
    id: "the result of the earliest attempt counts",
    path: "packages/server/services/src/queues/results/result-record.ts",
    find: "entry.token > other.token : entry.term > other.term",
    replace: "entry.token < other.token : entry.term < other.term",
  },
  {
    id: "a key runs one job more than its limit",
    path: "packages/features/queues/src/core/fair/fair-picker.ts",
    find: "lockedCount < limit",
    replace: "lockedCount <= limit",
  },
  {
    id: "a crash spares a job that has only one attempt",
    path: "packages/features/queues/src/core/crash-blame.ts",
    find: "if (attempts === 1) return true;",
    replace: "if (attempts === 1) return false;",
  },
  {
    id: "a worker that reconnects releases the jobs that it is running",
    path: "packages/client/src/queues/worker/job-fetcher.ts",
    find: "[...this.locks.jobs(), ...this.#reports.unanswered()]",
    replace: "[...this.#reports.unanswered()]",
  },
  {
    id: "a closing worker gives back a running job that has only one attempt",
    path: "packages/client/src/queues/worker/interruptions.ts",
    find: "this.#queue.attempts) !== 1",
    replace: "this.#queue.attempts) !== 0",
  },
  {
    id: "a paused worker goes on taking jobs",
    path: "packages/client/src/queues/worker/worker.ts",
    find: "this.#slots.fetcher.setPaused(true);",
    replace: "",
  },
];

/** Bugs that need a transaction or a rare coincidence, which the parts' tests set up. */
export const PLANTED_IN_QUEUE_PARTS: readonly Mutant[] = [
  {
    id: "the number of a deleted queue is used again",
    path: "packages/features/queues/src/io/queue-leader-state.ts",
    find: "if (number > draft.lastNumber) {",
    replace: "if (!draft.queues.has(number)) {",
  },
  {
    id: "a leader drops a queue that its metadata does not have yet",
    path: "packages/features/queues/src/io/queue-leader-state.ts",
    find: " || queue >= topic.nextNumber) continue;",
    replace: ") continue;",
  },
  {
    id: "a recreated schedule forgets the times that it has fired",
    path: "packages/features/queues/src/core/schedules/schedule-mark.ts",
    find: "before?.usedTimes ?? []",
    replace: "isSameSchedule ? before.usedTimes : []",
  },
  {
    id: "a new leader fires a schedule before it has applied the old leader's marks",
    path: "packages/features/queues/src/io/schedules/schedule-part.ts",
    find: " || !state.replication.isLeaderReady",
    replace: "",
  },
  {
    id: "an early scan passes over the records before its batch",
    path: "packages/features/queues/src/core/proposed-scan.ts",
    find: "offset !== state.scannedTo",
    replace: "offset < state.scannedTo",
  },
  {
    id: "an early scan replaces no unique job",
    path: "packages/features/queues/src/core/proposed-scan.ts",
    find: "definition.isUniqueByKey === true",
    replace: "false",
  },
  {
    id: "an early scan makes jobs of an open transaction",
    path: "packages/features/queues/src/io/queue-leader-state.ts",
    find: "transactions.size > 0",
    replace: "transactions.open.size > 0",
  },
  {
    id: "a leader without followers locks a job early",
    path: "packages/features/queues/src/io/queue-leader-state.ts",
    find: "if (!replication.reachesMajority) return;",
    replace: "",
  },
];
