import { ALL_TOPIC_SETTINGS, TOPIC_CONFIG, topicSettingRule } from "@stratalog/metadata";

/** Reference of the settings of topics as Markdown. Called by `configurationPage`. */
export function topicSettingsReference(): string {
  const names = Object.keys(TOPIC_CONFIG);
  const withoutEffect = ALL_TOPIC_SETTINGS.filter((name) => !names.includes(name));
  return `## Settings of topics

\`strata topic create --config\`, \`strata topic alter --set\` and Kafka's tools set them.

${table(names)}

Kafka's tools also set and read the following ones. They are checked and stored, and change nothing.
A value that would promise something else is refused.

${table(withoutEffect)}`;
}

function table(names: readonly string[]): string {
  const rows = names.map((name) => {
    const rule = topicSettingRule(name);
    const fallback = name === "min.insync.replicas" ? "the majority" : rule?.default;
    return `| \`${name}\` | ${allowed(name)} | ${fallback} | ${rule?.meaning} |`;
  });
  const head = ["| setting | allowed | default | meaning |", "| --- | --- | --- | --- |"];
  return [...head, ...rows].join("\n");
}

function allowed(name: string): string {
  const rule = topicSettingRule(name);
  switch (rule?.kind) {
    case "choice":
      return rule.type === "list"
        ? `a list of ${rule.choices.join(", ")}`
        : rule.choices.join(" or ");
    case "number": {
      const orUnlimited = rule.unlimited === undefined ? "" : ` or ${rule.unlimited}`;
      return rule.max === Number.MAX_SAFE_INTEGER
        ? `at least ${rule.min}${orUnlimited}`
        : `${rule.min} to ${rule.max}${orUnlimited}`;
    }
    case "replicas":
      return "* or a list of partition:broker";
    case undefined:
      return "";
  }
}
