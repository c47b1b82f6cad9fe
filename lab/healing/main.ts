/**
 * A cluster of broker processes heals, grows and shrinks under load: `npm run lab -- healing [PART...]
 * [--rate N] [--steps LIST] [--victims LIST]`, after `npm run build`. Without a part all of them run:
 *
 *   loss     one of three disks is wiped and a fourth broker added; then `replace` and `decommission`
 *   kills    kill -9 of leader, target, source and controller at each of the 13 steps of a move;
 *            --steps and --victims choose some, with commas between
 *   growth   one broker with data becomes three
 *   leaders  after a rolling restart each broker leads its share within a minute
 *
 * A producer sends --rate records of 100 B a second (20,000) to 12 partitions, and a group reads
 * them. Each part ends with kill -9 and a start of all brokers. Then every acknowledged record must
 * be on each of its replicas once and in order, with no file, learner or flag left over. The exit
 * code is 1 when a claim does not hold; the brokers' logs are then in test-results/healing.
 */
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { growth } from "./growth.ts";
import { kills, VICTIMS } from "./kills.ts";
import { leaders } from "./leaders.ts";
import { loss } from "./loss.ts";
import { runTrial } from "./run-trial.ts";
import { STEPS } from "./step-watch.ts";

const PARTS = ["loss", "kills", "growth", "leaders"] as const;

const values = toolOptions({ rate: 20_000, steps: String, victims: String }, PARTS.length);
const steps = chosen(STEPS, values.steps?.split(","));
const victims = chosen(VICTIMS, values.victims?.split(","));
const scenarios = { loss, kills: kills(steps, victims), growth, leaders };
for (const name of chosen(PARTS, values.words)) {
  if (!(await runTrial(name, scenarios[name], values.rate))) process.exitCode = 1;
}
