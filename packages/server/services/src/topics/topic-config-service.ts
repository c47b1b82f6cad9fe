import { type Clock, CodedError, type Timers, type Random } from "@stratalog/base";
import {
  ACCEPTED_STARTS,
  ALL_TOPIC_SETTINGS,
  checkTopicSetting,
  checkTopicSettingName,
  compactsEvents,
  KAFKA_TOPIC_SETTINGS,
  pinnedDefaults,
  snapshotOwnerOf,
  topicByName,
  type TopicConfigOverrides,
  topicSettingRule,
  wantsKeyIndex,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { AuditLog, SettingChange } from "../access/audit-log.ts";
import { ANSWER_SHARE, type Call } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import { checkFormed, followChange } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata, Controller, Leaders } from "../ports/cluster.ts";
import type { GroupStates } from "../ports/group-states.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";
import { refuseOversizedSchedules } from "../schedules/schedule-request.ts";
import { acceptedLosses } from "./accepted-losses.ts";
import { checkStatesKept, harmToStates } from "./check-states-kept.ts";
import { existingTopic } from "./partition-finder.ts";
import { topicHasRecords } from "./topic-has-records.ts";
import type { TopicRefusals } from "./topic-refusals.ts";
import { topicSettings, type TopicSettingDetails } from "./topic-settings.ts";
import type { TopicConditions } from "./topic-conditions.ts";

/** Largest number of settings in one request. */
export const TOPIC_SETTINGS_MAX = 64;
const SETTING_CHARACTERS_MAX = 1_024;
/** Kafka's limit. A list of throttled replicas has an entry for each replica of a topic. */
const REPLICA_LIST_CHARACTERS_MAX = 32_767;

/** Sets settings of a topic and returns others to their defaults. */
export interface TopicConfigChange {
  readonly name: string;
  readonly set: TopicConfigOverrides;
  readonly reset: readonly string[];
  readonly conditions?: TopicConditions;
  /** Checks whether the change is possible, without making it. */
  readonly isDryRun?: boolean;
}

/** Changes one setting. "append" and "subtract" change the elements of a list. */
export interface SettingEdit {
  readonly name: string;
  readonly kind: "set" | "reset" | "append" | "subtract";
  /** Null is refused, except by "reset", which ignores it. */
  readonly value: string | null;
}

/** Several edits of one topic's settings. */
export interface TopicEdits {
  readonly name: string;
  readonly edits: readonly SettingEdit[];
  readonly isDryRun: boolean;
}

export interface TopicConfigServiceOptions {
  readonly access: Access;
  readonly audit: AuditLog;
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly leaders: Leaders;
  readonly contents: PartitionContents;
  readonly groupStates: GroupStates;
  readonly random: Random;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly refusals: TopicRefusals;
  /** This broker's defaults for topic settings. */
  readonly defaults: { readonly config: TopicConfigOverrides };
}

/** Describes and changes the settings of topics. Rejects with CodedErrors. */
export class TopicConfigService {
  readonly #options: TopicConfigServiceOptions;

  constructor(options: TopicConfigServiceOptions) {
    this.#options = options;
  }

  /** All settings of a topic, defaults included. */
  describe(name: string, { principal }: Pick<Call, "principal">): readonly TopicSettingDetails[] {
    const { access, metadata, defaults } = this.#options;
    checkFormed(metadata);
    access.demand(principal, "describeTopic", name);
    return topicSettings(existingTopic(metadata, name), defaults.config);
  }

  /** Sets and resets some settings; the others stay. */
  change(change: TopicConfigChange, call: Call): Promise<void> {
    return this.#watch(change.name, call, async () => {
      const unknown = change.reset.map(checkTopicSettingName).find((wrong) => wrong !== undefined);
      if (unknown !== undefined) throw new CodedError("INVALID_CONFIG", unknown);
      await this.#change(change, call);
    });
  }

  /**
   * Sets the given settings, and resets those that are null and all others that Kafka has. A tool
   * for Kafka does not know the rest, and would turn off a key index or deduplication by omission.
   */
  replace(
    topic: {
      readonly name: string;
      readonly config: Readonly<Record<string, string | null>>;
      readonly isDryRun: boolean;
    },
    call: Call,
  ): Promise<void> {
    const { name, config, isDryRun } = topic;
    const set = Object.fromEntries(
      Object.entries(config).filter((entry): entry is [string, string] => entry[1] !== null),
    );
    const reset = ALL_TOPIC_SETTINGS.filter((setting) =>
      Object.hasOwn(config, setting)
        ? config[setting] === null
        : KAFKA_TOPIC_SETTINGS.includes(setting),
    );
    return this.#watch(name, call, () => this.#change({ name, set, reset, isDryRun }, call));
  }

  /**
   * Makes several edits in one change. "append" and "subtract" start from the list in this broker's
   * copy of the metadata, which may miss the latest change of another caller.
   */
  edit(topic: TopicEdits, call: Call): Promise<void> {
    return this.#watch(topic.name, call, () => this.#edit(topic, call));
  }

  #watch(topic: string, { principal }: Call, run: () => Promise<void>): Promise<void> {
    return this.#options.refusals.watch({ action: "change", topic, principal }, run);
  }

  async #edit({ name, edits, isDryRun }: TopicEdits, call: Call): Promise<void> {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    access.demand(call.principal, "alterTopic", name);
    const { config } = existingTopic(metadata, name);
    const set = new Map<string, string>();
    const reset: string[] = [];
    for (const edit of edits) {
      if (set.has(edit.name) || reset.includes(edit.name)) {
        throw new CodedError("INVALID_REQUEST", `${edit.name} is changed twice`);
      }
      if (edit.kind === "reset") reset.push(edit.name);
      else set.set(edit.name, editedValue(edit, config));
    }
    // `fromEntries` is safe for a setting named __proto__.
    await this.#change({ name, set: Object.fromEntries(set), reset, isDryRun }, call);
  }

  /**
   * A user who may store snapshots may also name their event topic, unless the snapshot topic has
   * another owner. Erasures would otherwise miss the snapshots of every service without `manage`.
   */
  #isWritersClaim({ name, set, reset }: TopicConfigChange, { principal }: Call): boolean {
    const { access, metadata } = this.#options;
    const { "snapshots.of": owner, ...others } = set;
    if (owner === undefined || Object.keys(others).length + reset.length > 0) return false;
    const topic = topicByName(metadata.image, name);
    return (
      topic !== undefined &&
      wantsKeyIndex(topic.config) &&
      (snapshotOwnerOf(metadata.image, topic) ?? owner) === owner &&
      access.allows(principal, "fetch", name) &&
      access.allows(principal, "produce", name) &&
      access.allows(principal, "fetch", owner)
    );
  }

  async #change(wanted: TopicConfigChange, call: Call): Promise<void> {
    const { access, audit, metadata, controller, timers } = this.#options;
    checkFormed(metadata);
    const { name, reset, isDryRun = false } = wanted;
    if (!this.#isWritersClaim(wanted, call)) access.demand(call.principal, "alterTopic", name);
    checkSettingSizes(wanted.set);
    const both = reset.find((setting) => Object.hasOwn(wanted.set, setting));
    if (both !== undefined) {
      throw new CodedError("INVALID_REQUEST", `${both} is both set and reset`);
    }
    const set = { ...wanted.set, ...(await this.#protectServices(wanted, call)) };
    const change = { ...wanted, set };
    const command = { ...changeCommand(change, this.#options), ...change.conditions };
    await this.#refuseCompactedEvents(command, call);
    if (isDryRun) return void dryRun(this.#options, command);
    const shown = (): TopicConfigOverrides => topicByName(metadata.image, name)?.config ?? {};
    const changes = settingChanges(shown(), change);
    try {
      await controller.submit(command, { timeoutMs: call.timeoutMs });
    } catch (error) {
      if (CodedError.from(error).outcomeUnknown)
        audit.altered(call.principal, name, changes, "unknown");
      throw error;
    }
    audit.altered(call.principal, name, changes, "done");
    const unset = reset.filter((setting) => command.pinned?.[setting] === undefined);
    // Waits until this broker's metadata has the change, so that the client's next read sees it.
    await followChange(metadata, { ...call, timers }, () =>
      showsChange(shown(), { set, reset: unset }),
    );
  }

  /** Refuses a change that would stop a schedule or a transform, and returns what readers need. */
  async #protectServices(change: TopicConfigChange, call: Call): Promise<TopicConfigOverrides> {
    const { metadata, clock, defaults } = this.#options;
    const topic = topicByName(metadata.image, change.name);
    // The controller refuses an unknown topic and a value that is not valid.
    const isValid = Object.entries(change.set).every((each) => !checkTopicSetting(...each));
    if (topic === undefined || !isValid) return {};
    const after = configAfter(topic.config, change);
    refuseOversizedSchedules(topic, after, clock.wallMs());
    const harm = harmToStates(
      { ...defaults.config, ...topic.config },
      { ...defaults.config, ...after },
    );
    if (harm !== undefined) {
      await checkStatesKept(
        this.#options,
        { name: topic.name, code: "INVALID_CONFIG", harm },
        call,
      );
    }
    const isNamed = Object.hasOwn(change.set, ACCEPTED_STARTS);
    if (isNamed || change.reset.includes(ACCEPTED_STARTS)) return {};
    return await acceptedLosses(this.#options, topic, after, call.timeoutMs * ANSWER_SHARE);
  }

  /** The controller does not know whether a topic has records, so this broker asks the leaders. */
  async #refuseCompactedEvents(
    command: ReturnType<typeof changeCommand>,
    call: Call,
  ): Promise<void> {
    const { metadata, clock } = this.#options;
    const topic = topicByName(metadata.image, command.name);
    if (topic === undefined) return;
    if (!compactsEvents(topic.config, configAfter(topic.config, command))) return;
    // The controller's refusals come first, because they hold for an empty topic too.
    dryRun(this.#options, command);
    const deadlineMs = clock.monotonicMs() + call.timeoutMs * ANSWER_SHARE;
    if (!(await topicHasRecords(this.#options, topic, deadlineMs))) return;
    const message =
      `topic ${topic.name} has a key index and records, and compaction would delete all but the ` +
      "last event of each stream. For a key-value table, create a topic with both settings";
    throw new CodedError("INVALID_CONFIG", message, { details: { name: "cleanup.policy" } });
  }
}

/** The controller's command for a change. */
export function changeCommand(
  { name, set, reset }: TopicConfigChange,
  { defaults, metadata }: Pick<TopicConfigServiceOptions, "defaults" | "metadata">,
) {
  const pinned = pinnedDefaults(set, defaults.config, topicByName(metadata.image, name)?.config);
  return { type: "alter-topic-config", name, set, reset, ...(pinned && { pinned }) } as const;
}

function configAfter(
  config: TopicConfigOverrides,
  { set, reset }: Pick<TopicConfigChange, "set" | "reset">,
): TopicConfigOverrides {
  const kept = Object.entries(config).filter(([name]) => !reset.includes(name));
  return { ...Object.fromEntries(kept), ...set };
}

function settingChanges(
  config: TopicConfigOverrides,
  { set, reset }: TopicConfigChange,
): readonly SettingChange[] {
  const names = [...Object.keys(set), ...reset.filter((name) => Object.hasOwn(config, name))];
  return names.map((setting) => ({
    setting,
    before: config[setting] ?? "default",
    after: set[setting] ?? "default",
  }));
}

/** Refuses values that are too long to store. */
export function checkSettingSizes(config: TopicConfigOverrides): void {
  const long = Object.keys(config).find((name) => {
    const rule = topicSettingRule(name);
    // The controller checks a string that has its own length limit, and names that limit.
    if (rule?.kind === "text" && rule.lengthMax !== undefined) return false;
    const isPartitionList = rule?.kind === "replicas" || rule?.kind === "offsets";
    const lengthMax = isPartitionList ? REPLICA_LIST_CHARACTERS_MAX : SETTING_CHARACTERS_MAX;
    return (config[name] ?? "").length > lengthMax;
  });
  if (long !== undefined) throw new CodedError("INVALID_REQUEST", `${long} is too long`);
}

function editedValue({ name, kind, value }: SettingEdit, config: TopicConfigOverrides): string {
  if (value === null) throw new CodedError("INVALID_REQUEST", `${name} has no value`);
  if (kind === "set") return value;
  const rule = topicSettingRule(name);
  if (rule?.type !== "list") {
    throw new CodedError("INVALID_CONFIG", `${name} is not a list, so no value can be added to it`);
  }
  const before = listOf(config[name] ?? String(rule.default));
  const given = listOf(value);
  const kept = before.filter((item) => !given.includes(item));
  return (kind === "append" ? [...kept, ...given] : kept).join(",");
}

function listOf(value: string): readonly string[] {
  return value.split(",").flatMap((item) => item.trim() || []);
}

/** Whether `config` contains the change. Settings that the change does not name are ignored. */
export function showsChange(
  config: TopicConfigOverrides,
  change: Pick<TopicConfigChange, "set" | "reset">,
): boolean {
  return (
    Object.entries(change.set).every(([name, value]) => config[name] === value) &&
    change.reset.every((name) => !Object.hasOwn(config, name))
  );
}
