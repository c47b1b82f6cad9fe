import {
  ALL_TOPIC_SETTINGS,
  allowedValues,
  EFFECTIVE_TOPIC_SETTINGS,
  topicSettingRule,
} from "@stratalog/metadata";
import { readableAmount } from "./readable-amount.ts";

/** Reference of the settings of topics as Markdown. */
export function topicSettingsReference(): string {
  const names = EFFECTIVE_TOPIC_SETTINGS;
  const withoutEffect = ALL_TOPIC_SETTINGS.filter((name) => !names.includes(name));
  return `## Settings of topics

Set these on a topic with \`strata topic create --config\`, \`strata topic alter --set\` or Kafka's tools. Stratalog
accepts every value that Kafka 3 or 4.1 accepts, with one exception. It refuses a \`min.insync.replicas\` above both 2
and the majority of the replicas, because it could not keep that promise.

${table(names)}

### Settings accepted for compatibility with Kafka

Kafka's tools also set and read these settings. Stratalog validates and stores them, but most have no effect.

${table(withoutEffect)}`;
}

function table(names: readonly string[]): string {
  const rows = names.map((name) => {
    const rule = topicSettingRule(name);
    const fallback = name === "min.insync.replicas" ? "the majority" : rule?.default;
    return `| \`${name}\` | ${rule?.meaning} | ${fallback}${readableAmount(name, fallback)} | ${rule && allowedValues(rule)} |`;
  });
  const head = [
    "| setting | description | default | allowed values |",
    "| --- | --- | --- | --- |",
  ];
  return [...head, ...rows].join("\n");
}
