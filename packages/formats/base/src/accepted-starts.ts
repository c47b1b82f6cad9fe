/** The offset that a value of `accepted.start.offsets`, such as "0:12,3:9", gives a partition. */
export function acceptedStartIn(setting: string, partition: number): number {
  return Number(new RegExp(`(?:^|,)\\s*${partition}:(\\d+)`).exec(setting)?.[1] ?? 0);
}
