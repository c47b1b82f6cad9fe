import { expect, it } from "vitest";
import { textOf } from "../../kit/repository/told-commands.ts";
import { alertRules } from "./alert-rules.ts";

/** The guide's section on each alert begins with the summary in bold, and then the condition. */
function documentedAlerts(): readonly { alert: string; summary: string; when: string }[] {
  const guide = textOf("docs/operations/monitoring.md");
  return [...guide.matchAll(/^### (Stratalog\w+)\n\n\*\*(.+?)\.\*\* ([^]+?)\n\n/gm)].map(
    ([, alert = "", summary = "", when = ""]) => ({
      alert,
      summary,
      when: when.replaceAll("\n", " "),
    }),
  );
}

it("the guide describes every alert with its summary, metrics and duration", async () => {
  const rules = await alertRules();
  const documented = documentedAlerts();
  expect(documented.length).toBeGreaterThan(8);
  expect(rules.map(({ alert, annotations }) => [alert, annotations.summary])).toEqual(
    documented.map(({ alert, summary }) => [alert, summary]),
  );
  for (const [index, { alert, when }] of documented.entries()) {
    const rule = rules[index];
    for (const metric of when.match(/stratalog_\w+/g) ?? []) expect(rule?.expr).toContain(metric);
    const [, count, unit] = / for (\d+) (m|s)(?:inute|econd)/.exec(when) ?? [];
    const lasting = count === undefined ? undefined : `${count}${unit}`;
    expect([alert, rule?.for]).toEqual([alert, lasting]);
  }
});

it("every alert has a severity, and a link to its section", async () => {
  for (const { alert, labels, annotations } of await alertRules()) {
    expect(["critical", "warning"]).toContain(labels.severity);
    expect(annotations.runbook_url).toBe(`docs/operations/monitoring.md#${alert.toLowerCase()}`);
  }
});
