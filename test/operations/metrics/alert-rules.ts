import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { repositoryRoot } from "../../kit/skips.ts";

/** A rule by which Prometheus raises an alert. */
export interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
  readonly annotations: {
    readonly runbook_url: string;
    readonly summary: string;
    readonly description: string;
  };
}

/** The rules of `cluster/alerts.yml`. */
export async function alertRules(): Promise<readonly AlertRule[]> {
  const text = await readFile(join(repositoryRoot, "cluster/alerts.yml"), "utf8");
  // The file is ours; the tests look at what they use of it.
  const file = parse(text) as { readonly groups: readonly { readonly rules: AlertRule[] }[] };
  return file.groups.flatMap(({ rules }) => rules);
}
