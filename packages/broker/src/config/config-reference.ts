import { environmentName } from "./config-sources.ts";
import { settingRule } from "./setting-rules.ts";
import { SETTING_NAMES } from "./settings.ts";
import { topicSettingsReference } from "./topic-settings-reference.ts";

function defaultText(defaultValue: unknown, isRequired: boolean): string {
  if (isRequired) return "required";
  if (defaultValue === undefined) return "";
  return Array.isArray(defaultValue) ? "empty" : JSON.stringify(defaultValue);
}

/** The generated page about configuration. */
export function configurationPage(): string {
  return `# Configuration of a broker

Generated from the schema by \`npm run docs:configuration\`; \`strata broker --settings\` prints the same
table. Values come from flags (\`--set key=value\`), then the environment, then the YAML file
(\`--config\`), then the defaults. Nested mappings and dotted names are equivalent. An unknown name or
an invalid value is an error; one message lists all problems, and leads from Kafka's names to ours.

- An empty variable counts as unset, except for \`seeds\`. Words such as \`info\` or \`true\` may have capitals.
- A text keeps the characters of the file, also without quotes: \`rack: 01\` is \`01\`.
- \`\${NAME}\` and \`~\` are not expanded. A path that holds one is refused, unless it exists under that very name; other
  texts get a warning. So does a setting that a file has twice, whose last value holds.
- \`strata broker --check\` prints problems and warnings without starting the broker.

A topic can override \`segment.bytes\`, \`segment.ms\`, \`retention.ms\`, \`retention.bytes\` and
\`max.message.bytes\`; the values here are its defaults ([settings of topics](#settings-of-topics)).

${configReference()}

${topicSettingsReference()}
`;
}

/** The reference of all settings as a Markdown table, generated from the schema. */
export function configReference(): string {
  const rows = SETTING_NAMES.map((key) => {
    const rule = settingRule(key);
    const columns = [
      `\`${key}\``,
      rule.allowed,
      defaultText(rule.defaultValue, rule.isRequired),
      rule.meaning,
      `\`${environmentName(key)}\``,
    ];
    return `| ${columns.join(" | ")} |`;
  });
  const head = [
    "| setting | allowed | default | meaning | environment |",
    "| --- | --- | --- | --- | --- |",
  ];
  return [...head, ...rows].join("\n");
}
