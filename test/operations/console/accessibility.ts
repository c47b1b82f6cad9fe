import { expect } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import type { ConsoleTab } from "../../kit/browser/console-tab.ts";

/**
 * Checks that what is shown fits both widths, and passes axe. Axe is costly, so it sees only the
 * last pair of colour scheme and width, and all four on request.
 */
export async function expectAccessible(tab: ConsoleTab): Promise<void> {
  const variants = [
    ["light", 360],
    ["dark", 1_440],
    ["dark", 360],
    ["light", 1_440],
  ] as const;
  for (const [colorScheme, width] of variants.slice(isRequired("browser") ? 0 : 2)) {
    await tab.page.emulateMedia({ colorScheme });
    await tab.page.setViewportSize({ width, height: 640 });
    const overflow = await tab.page
      .locator("main")
      .evaluate((main) => main.scrollWidth - main.clientWidth);
    const usesAxe = isRequired("browser") || width === 1_440;
    const violations = usesAxe ? await tab.violations() : [];
    expect.soft([overflow, violations], `${colorScheme} at ${width}`).toEqual([0, []]);
  }
}
