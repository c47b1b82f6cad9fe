import {
  ALL_TOPIC_SETTINGS,
  allowedValues,
  ARCHIVE_TOPIC_CONFIG,
  TOPIC_CONFIG,
  topicSettingRule,
} from "@stratalog/metadata";

/** Reference of the settings of topics as Markdown. */
export function topicSettingsReference(): string {
  const names = Object.keys({ ...TOPIC_CONFIG, ...ARCHIVE_TOPIC_CONFIG });
  const withoutEffect = ALL_TOPIC_SETTINGS.filter((name) => !names.includes(name));
  return `## Settings of topics

\`strata topic create --config\`, \`strata topic alter --set\` and Kafka's tools set them. What Kafka 3 or 4.1 takes is taken, but for a
\`min.insync.replicas\` above both 2 and the majority, which would promise something false.
A value that release 0.2.0 refused needs [feature level](../operations/changing.md#feature-levels) 3.

${table(names)}

Kafka's tools also set and read the following ones. They are checked and stored, and most change nothing.

${table(withoutEffect)}`;
}

function table(names: readonly string[]): string {
  const rows = names.map((name) => {
    const rule = topicSettingRule(name);
    const fallback = name === "min.insync.replicas" ? "the majority" : rule?.default;
    return `| \`${name}\` | ${rule && allowedValues(rule)} | ${fallback} | ${rule?.meaning} |`;
  });
  const head = ["| setting | allowed | default | meaning |", "| --- | --- | --- | --- |"];
  return [...head, ...rows].join("\n");
}
