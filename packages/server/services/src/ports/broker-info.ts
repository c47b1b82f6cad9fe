/** One setting of a broker, under the name that its configuration has. */
export interface BrokerSetting {
  readonly name: string;
  /** Null when it is not set. */
  readonly value: string | null;
  /** Whether the value is another than the default. */
  readonly isChanged: boolean;
}

/** A setting of a broker, for operators. */
export interface ExplainedSetting {
  readonly name: string;
  /** Empty when it is not set. */
  readonly value: string;
  /** The file, variable or flag that sets it; empty for the default. */
  readonly origin: string;
  readonly source: "default" | "file" | "environment" | "flag";
  readonly meaning: string;
}

/** What only the answering broker knows: its configuration and its disk. */
export interface LocalBrokerInfo {
  /** The settings that concern clients. */
  readonly settings: readonly BrokerSetting[];
  readonly allSettings: readonly ExplainedSetting[];
  /** Undefined when the web console is off or its address is not known. */
  readonly consoleUrl: string | undefined;
  /** The data directory. */
  readonly directory: string;
  /** Time since the broker started. */
  uptimeMs(): number;
  /** Size of the directory's file system. */
  space(): Promise<{ readonly totalBytes: number; readonly freeBytes: number }>;
}
