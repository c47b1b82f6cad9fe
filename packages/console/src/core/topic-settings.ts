import type { ConfigEntry } from "@stratalog/protocol";

/** The defaults of the settings that turn features on. Brokers list these only once they are set. */
const FEATURE_DEFAULTS = {
  "index.keys": "false",
  "message.id.window.ms": "0",
  "remove.done": "false",
  "remote.storage.enable": "false",
};

/** A topic's settings, followed by those of its features whether they are set or not. */
export function withFeatureSettings(config: readonly ConfigEntry[]): readonly ConfigEntry[] {
  const features = Object.entries(FEATURE_DEFAULTS).map(
    ([name, value]): ConfigEntry =>
      config.find((each) => each.name === name) ?? { name, value, source: "CONFIG_SOURCE_DEFAULT" },
  );
  return [...config.filter((each) => !features.includes(each)), ...features];
}
