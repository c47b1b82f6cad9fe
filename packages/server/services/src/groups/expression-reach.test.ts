import { SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { reachOfExpression } from "./expression-reach.ts";

const SEED = testSeed();

it.each([
  ["pay\\..+|audit", ["pay.*", "audit"]],
  ["(^pay-[0-9]+$)|(^mail.*)", ["pay-*", "mail*"]],
  ["pay-(eu|us)", ["pay-*"]],
  ["pays?", ["pay*"]],
  ["(pay)?roll", ["*"]],
  ["pay[(]|secret", ["*"]],
  ["pay\\Q(\\E|secret", ["*"]],
  ["pay(?i)|payroll", ["*"]],
])("%s reaches %j", (expression, reach) => {
  expect(reachOfExpression(expression)).toEqual(reach);
});

it(`no expression matches a name beyond its reach (seed ${SEED})`, () => {
  const random = new SeededRandom(SEED);
  const oneOf = (...texts: readonly string[]): string => texts[random.below(texts.length)]!;
  const draw = (depth: number): string =>
    Array.from({ length: 1 + random.below(3) }, () => {
      const atom =
        depth > 0 && random.below(3) === 0
          ? `(${draw(depth - 1)})`
          : oneOf("a", "a", "b", ".", "\\.", "\\(", "[ab]", "\\w");
      return atom + oneOf("", "", "", "", "?", "*", "+", "{0}", "|", "$", "|^");
    }).join("");
  const letters = ["", "a", "b", "."];
  const names = letters.flatMap((a) => letters.flatMap((b) => letters.map((c) => a + b + c)));
  for (let round = 0; round < 2_000; round++) {
    const expression = draw(2);
    const whole = new RegExp(`^(?:${expression})$`);
    const reach = reachOfExpression(expression);
    const isReached = (name: string) =>
      reach.some((one) => (one.endsWith("*") ? name.startsWith(one.slice(0, -1)) : name === one));
    expect(
      names.filter((name) => !isReached(name) && whole.test(name)),
      expression,
    ).toEqual([]);
  }
});
