import { expect, test } from "vitest";
import { runsLong } from "../../test/kit/long-tests.ts";
import { allLevels } from "./levels.ts";

// Seeds that once broke a rule. A change of timing gives a seed another history, so each bug also
// needs a small test of its own.
const FAILED_SEEDS = [
  // A voter campaigned before it applied its demotion, and then ignored the leader's earlier term.
  { level: "core", seed: 1_153_515_604 },
  // The simulated view did not expect a new leader to refuse a read below the log start.
  { level: "compaction", seed: 1_707_222_940 },
  // A replica on a slow disk was catching up steadily, but for longer than the run allowed.
  { level: "host log-store", seed: 609_362_440 },
  // A restarted replica dropped frames that its snapshot had, while Raft was about to replay them.
  { level: "host log-store", seed: 446_152_607 },
  // The simulated application saved the state from a snapshot that was not yet durable in the log.
  { level: "core", seed: 391_421_517 },
  // The check expected a late leader of term 3 to have an entry that was committed in term 4.
  { level: "host memory", seed: 682_545_178 },
  // A removed replica kept raising a learner's term, so the learner ignored the only candidate.
  { level: "core", seed: 1_475_103_833 },
  // Followers on slow disks were storing an earlier term's entries, which the run did not count.
  { level: "host log-store", seed: 1_475_103_694 },
  // Each request for a producer id began at a frozen broker, which used up its short timeout.
  { level: "all", seed: 770_097 },
  // A key index read without a pause while a snapshot ended inside a batch of the outdated log.
  { level: "all", seed: 3 },
  // A batch arrived so late that its known id had expired, and its other record was stored twice.
  { level: "all", seed: 428_352_134 },
  // The check expected old files to go, although they were set aside while the clock was a day ahead.
  { level: "queues", seed: 1_450_641_026 },
  // A power cut brought back a removed file whose space was in use again, which no real disk does.
  { level: "all", seed: 1_453_332_475 },
  // The check expected time order, although some writers had followed three wrong clocks.
  { level: "all", seed: 1_221_866_634 },
  // After a start, brokers that had been down all along stayed witnesses, and accepted an older copy.
  { level: "all", seed: 22 },
  // The check expected an erasure to reach a copy of a disk that was put back later.
  { level: "all", seed: 821_129_298 },
  // The audit compared a command from which only one replica had erased a job's error.
  { level: "all", seed: 1_801_412_051 },
  // The check expected the newest directory to be accepted by a broker that had met its older copy.
  { level: "all", seed: 1_192_736_860 },
  // An older copy stood in for a witness, with stored marks that it had just got from a third broker.
  { level: "all", seed: 1_192_736_932 },
  // A waiting broker stored the mark of an older copy, and after a restart preferred it to the true one.
  { level: "all", seed: 203_106_857 },
  // A following reader that waited for the metadata of a grown topic did not notice its close.
  { level: "year", seed: 357_764_763 },
];

/** The newest seeds are the likeliest still to have the history that failed. */
const SEEDS = runsLong("older seeds that once failed", "they take over a minute")
  ? FAILED_SEEDS
  : FAILED_SEEDS.slice(-3);

test.for(SEEDS)("seed $seed of $level breaks no rule", async ({ level, seed }) => {
  const { run } = allLevels().find(({ name }) => name === level);
  expect(await run(seed)).toContain(`seed ${seed}:`);
});
