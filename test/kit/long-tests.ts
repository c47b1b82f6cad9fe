import { canRun, isRequired } from "./skips.ts";

/**
 * Whether a test that is too expensive for every run was asked for. If not, the table of skips has
 * its name and `cost`. The stage `long` runs every test file that imports this one.
 */
export function runsLong(name: string, cost: string): boolean {
  const reason = `${cost}; run \`npm run test:all -- long\``;
  return canRun({ need: "slow", isMet: isRequired("slow"), name, reason });
}
