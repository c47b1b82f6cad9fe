/** A name without case and separators, so that Kafka's "linger.ms" matches `lingerMs`. */
export function plainName(name: string): string {
  return name.replaceAll(/[._-]/g, "").toLowerCase();
}
