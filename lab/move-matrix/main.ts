/**
 * Moves a replica between whole brokers in simulated time, with each fault at each step:
 * `npm run lab -- move-matrix [--seeds N] [--from S] [--step NAME] [--fault TEXT]`. The faults are
 * power cuts, cut links, pauses, lost disks and second commands. Exit code 1 when a record is lost,
 * doubled or out of order, the cluster does not become whole, or something is left over.
 */
import { toolOptions } from "../../scripts/tool-options.ts";
import {
  MOVE_FAULTS,
  MOVE_STEPS,
  type MoveCell,
  runMoveCell,
} from "../../test/kit/simulation/move-faults.ts";

const options = toolOptions({ seeds: 2, from: 1, step: "", fault: "" });
const faults = Object.keys(MOVE_FAULTS) as MoveCell["fault"][];
const total = { passed: 0, failed: 0, missed: 0 };
for (const fault of faults.filter((each) => each.includes(options.fault))) {
  const marks: string[] = [];
  for (const step of MOVE_STEPS.filter((each) => each.includes(options.step))) {
    for (let seed = options.from; seed < options.from + options.seeds; seed++) {
      const outcome = await runMoveCell({ seed, step, fault }).then(
        (isHit) => (isHit ? "passed" : "missed"),
        (error: unknown) => {
          console.error(String(error));
          return "failed" as const;
        },
      );
      total[outcome]++;
      if (outcome !== "passed") marks.push(`${outcome} ${step} (seed ${seed})`);
    }
  }
  console.log(`${fault}: ${marks.join(", ") || "all passed"}`);
}
console.log(
  `${total.passed} passed, ${total.failed} failed; ${total.missed} moves went without the step`,
);
process.exitCode = total.failed > 0 ? 1 : 0;
