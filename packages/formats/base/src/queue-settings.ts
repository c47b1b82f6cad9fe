// Each setting of a queue is declared here. The stored form, the checks, the translation to and
// from gRPC, the SDK's option rules and the command line's flags all follow from this table.

const DAY_MS = 86_400_000;
const JOB_COUNT = { min: 1, max: 1_000_000 } as const;
const BACKOFF_MS = { min: 0, max: 366 * DAY_MS } as const;
const KEEP_MS = { min: 1_000, max: 3_660 * DAY_MS } as const;

/** The ranges of the two numbers of a rate. */
export const QUEUE_RATE_RANGES = { max: JOB_COUNT, perMs: { min: 1, max: DAY_MS } } as const;

interface ValueOfKind {
  readonly count: number;
  readonly duration: number;
  readonly flag: boolean;
  /** At most `max` jobs are handed out in any `perMs` milliseconds, retries included. */
  readonly rate: { readonly max: number; readonly perMs: number };
  /** How the queue treats keys. It is fixed at creation, and users write "key" or "none". */
  readonly key: boolean;
}

/**
 * What `ifNotExists` accepts in an existing topic or queue, compared with the value that the call
 * names. "any" is for sizes and rates, which decide no result and which operators tune.
 */
export type ExistingRule = "same" | "at-least" | "at-most" | "any";

interface Declaration {
  readonly kind: keyof ValueOfKind;
  readonly range?: { readonly min: number; readonly max: number };
  /**
   * A new setting must be "if-set": absent while it is off, so that the previous release can
   * read the queue. In a change, zero removes it.
   */
  readonly stored: "always" | "if-set" | "in-topic";
  readonly ifExists: ExistingRule;
  /** Its name in the SDK and in messages. Default: the stored name. */
  readonly option?: string;
  /** Its name in the gRPC messages. Default: the name in the SDK. */
  readonly wire?: string;
  /** Its flag on the command line, without the dashes. */
  readonly flag: string;
  readonly help: string;
  /** The help of the flag's `--no-` form. */
  readonly helpIfOff?: string;
  /** The word that removes it on the command line. Default: "none". */
  readonly offWord?: string;
}

/** The settings by their stored names, in the order in which the command line shows them. */
export const QUEUE_SETTING = {
  attempts: {
    kind: "count",
    // A partition counts a job's attempts in 14 bits.
    range: { min: 1, max: 10_000 },
    stored: "always",
    ifExists: "same",
    flag: "attempts",
    help: "number of attempts before a job is dead",
  },
  backoffMs: {
    kind: "duration",
    range: BACKOFF_MS,
    stored: "always",
    ifExists: "any",
    flag: "backoff",
    help: "delay after the first failure; it doubles with each further failure",
  },
  backoffMaxMs: {
    kind: "duration",
    range: BACKOFF_MS,
    stored: "always",
    option: "maxBackoffMs",
    ifExists: "any",
    flag: "max-backoff",
    help: "maximum delay between attempts",
  },
  lockMs: {
    kind: "duration",
    range: { min: 1_000, max: DAY_MS / 2 },
    stored: "always",
    ifExists: "any",
    flag: "lock",
    help: "how long a job stays locked after its worker dies",
  },
  isOrderedByKey: {
    kind: "key",
    stored: "always",
    option: "orderBy",
    wire: "orderedByKey",
    ifExists: "same",
    flag: "order-by",
    help: "key runs the jobs of each key one at a time, in order",
  },
  holdsRecords: {
    kind: "flag",
    stored: "always",
    ifExists: "same",
    flag: "hold-records",
    help: "protect unfinished jobs from retention",
    helpIfOff: "let retention delete unfinished jobs",
  },
  removesDone: {
    kind: "flag",
    stored: "in-topic",
    option: "removeDone",
    ifExists: "same",
    flag: "remove-done",
    help: "delete records once every queue on the topic has finished them",
    helpIfOff: "keep the records of finished jobs",
  },
  isUniqueByKey: {
    kind: "key",
    stored: "if-set",
    option: "unique",
    wire: "uniqueByKey",
    ifExists: "same",
    flag: "unique",
    help: "key makes a new job replace the waiting one with the same key",
  },
  rate: {
    kind: "rate",
    stored: "if-set",
    ifExists: "any",
    flag: "rate",
    help: "how fast jobs may start over all workers, such as 10/1s",
  },
  maxRunning: {
    kind: "count",
    range: JOB_COUNT,
    stored: "if-set",
    ifExists: "any",
    flag: "max-running",
    help: "how many jobs may run at a time over all workers",
  },
  keepDeadMs: {
    kind: "duration",
    range: KEEP_MS,
    stored: "if-set",
    ifExists: "at-least",
    flag: "keep-dead",
    help: "how long a dead job is kept, such as 14d",
    offWord: "forever",
  },
  keepResultsMs: {
    kind: "duration",
    range: KEEP_MS,
    stored: "if-set",
    ifExists: "at-least",
    flag: "keep-results",
    help: "how long the values that handlers return are kept, such as 1d",
  },
  isFairByKey: {
    kind: "key",
    stored: "if-set",
    option: "fairBy",
    wire: "fairByKey",
    ifExists: "same",
    flag: "fair-by",
    help: "key gives each key a fair share of the workers",
  },
  maxRunningPerKey: {
    kind: "count",
    range: JOB_COUNT,
    stored: "if-set",
    ifExists: "any",
    flag: "max-running-per-key",
    help: "how many jobs of one key may run at a time (needs --fair-by)",
  },
  keepFirst: {
    kind: "flag",
    stored: "if-set",
    ifExists: "same",
    flag: "keep-first",
    help: "in a unique queue, keep a key's waiting job and drop the new one",
    helpIfOff: "in a unique queue, let a new job replace its key's waiting one",
  },
} as const satisfies Record<string, Declaration>;

type Table = typeof QUEUE_SETTING;
type Declared<Row, Name extends string, Default> =
  Row extends Record<Name, infer Value> ? Value : Default;

/** A row of the table with all three of its names. */
export type QueueSetting = {
  [Field in keyof Table]: Declaration &
    Table[Field] & {
      readonly field: Field;
      readonly option: Declared<Table[Field], "option", Field>;
      readonly wire: Declared<Table[Field], "wire", Declared<Table[Field], "option", Field>>;
    };
}[keyof Table];

export type QueueSettingValue<Setting extends QueueSetting = QueueSetting> =
  ValueOfKind[Setting["kind"]];

type Naming = "field" | "option" | "wire";

/** The values of some settings, under their stored names, those of the SDK, or those of gRPC. */
export type QueueSettingValues<Setting extends QueueSetting, By extends Naming = "field"> = {
  readonly [Each in Setting as Each[By]]: QueueSettingValue<Each>;
};

/** Values by their stored names, of which any may be missing. */
export type SomeQueueSettings<Setting extends QueueSetting = QueueSetting> = {
  readonly [Each in Setting as Each["field"]]?: QueueSettingValue<Each> | undefined;
};

/** The settings as a queue stores them. */
export type StoredQueueSettings = QueueSettingValues<Extract<QueueSetting, { stored: "always" }>> &
  SomeQueueSettings<Extract<QueueSetting, { stored: "if-set" }>>;

/** The rows of the table. The cast holds because `QueueSetting` applies the same defaults. */
export const QUEUE_SETTINGS = Object.entries<Declaration>(QUEUE_SETTING).map(
  ([field, row]) => ({ field, option: field, wire: row.option ?? field, ...row }) as QueueSetting,
);

export type FixedQueueSetting = Extract<QueueSetting, { kind: "key" }>;
export type AlterableQueueSetting = Exclude<QueueSetting, FixedQueueSetting>;

export const FIXED_QUEUE_SETTINGS: readonly FixedQueueSetting[] = QUEUE_SETTINGS.filter(
  (setting) => setting.kind === "key",
);
export const ALTERABLE_QUEUE_SETTINGS: readonly AlterableQueueSetting[] = QUEUE_SETTINGS.filter(
  (setting) => setting.kind !== "key",
);

/** An object with one entry for each setting, such as its rule. */
export function mapQueueSettings<Setting extends QueueSetting, By extends Naming, Entry>(
  settings: readonly Setting[],
  by: By,
  entryOf: (setting: Setting) => Entry,
): Record<Setting[By], Entry> {
  const entries = settings.map((setting) => [setting[by], entryOf(setting)]);
  return Object.fromEntries(entries.filter(([, entry]) => entry !== undefined));
}

/** Collects the settings that have a value. `valueOf` must return one of the setting's own kind. */
export function pickQueueSettings<Setting extends QueueSetting, By extends Naming>(
  settings: readonly Setting[],
  by: By,
  valueOf: (setting: Setting) => QueueSettingValue | null | undefined,
): Partial<QueueSettingValues<Setting, By>> {
  const values: object = mapQueueSettings(settings, by, (each) => valueOf(each) ?? undefined);
  return values;
}

/** Whether a value turns an "if-set" setting on. */
export function isQueueSettingOn(value: QueueSettingValue | null | undefined): boolean {
  if (typeof value !== "object" || value === null) return Boolean(value);
  return value.max !== 0 || value.perMs !== 0;
}
