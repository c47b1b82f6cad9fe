/** Settings as the lines of a broker's YAML file. JSON is YAML, so its quoting fits every value. */
export function settingsYaml(settings: Readonly<Record<string, unknown>>): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
    .join("\n");
}
