/**
 * Why a user may not give a topic this setting, if it is a retention of 0. Other systems take 0 for
 * no limit, and brokers take it as Kafka does, so they cannot refuse it themselves.
 */
export function checkZeroRetention(name: string, value: string): string | undefined {
  if (name !== "retention.ms" && name !== "retention.bytes") return undefined;
  if (!/^[-+]?0+$/.test(value.trim())) return undefined;
  return `${name} is 0, which would delete every record within seconds: write -1 for no limit, or 1 to keep as little as possible`;
}
