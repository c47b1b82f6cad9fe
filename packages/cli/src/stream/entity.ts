/** A key of a topic. */
export interface Entity {
  readonly topic: string;
  readonly key: string;
}
