/** A component that is started once and stopped once. */
export interface Startable {
  readonly name: string;
  start(): Promise<void>;
  /** Resolves when all resources are released; does nothing when it never started. */
  stop(): Promise<void>;
}
