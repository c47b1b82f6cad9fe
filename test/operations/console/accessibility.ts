import { expect } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import type { ConsoleTab } from "../../kit/browser/console-tab.ts";

/** Checks what is shown in both colour schemes and widths; all four pairs only on request. */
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
    expect.soft([overflow, await tab.violations()], `${colorScheme} at ${width}`).toEqual([0, []]);
  }
}
