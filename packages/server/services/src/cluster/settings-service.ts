import { type BrokerId, CodedError, type Random, refusalError, type Timers } from "@stratalog/base";
import { isGroupId } from "@stratalog/groups";
import {
  ALL_BROKERS,
  handleControllerCommand,
  queuesNamed,
  queueValueOf,
  type SettingOwner,
  STORED_SETTING_RULES,
  storedSettingRule,
  type StoredSettings,
  type TopicSettingType,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { LocalBrokerInfo } from "../ports/broker-info.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";
import { type SettingEdit, showsChange } from "../topics/topic-config-service.ts";
import { checkFormed, followChange } from "./metadata-wait.ts";

/** A group by its name, or a broker by its id; `ALL_BROKERS` stands for their defaults. */
export interface SettingsOwner {
  readonly owner: SettingOwner;
  readonly name: string;
}

/** A value, and where it was set. "configuration" is that of the broker that answers. */
interface SourcedValue {
  readonly value: string;
  readonly source: SettingOwner | "all-brokers" | "configuration" | "default";
}

/** One setting of a group or broker. */
export interface StoredSettingDetails {
  readonly name: string;
  readonly type: TopicSettingType;
  readonly meaning: string;
  /** The value in force, then the values that it overrides. */
  readonly values: readonly [SourcedValue, ...SourcedValue[]];
}

/** Several edits of a group's or broker's settings. */
export interface SettingsChange extends SettingsOwner {
  readonly edits: readonly SettingEdit[];
  /** Whether the settings that no edit names are reset. */
  readonly replacesAll: boolean;
  readonly isDryRun: boolean;
}

export interface SettingsServiceOptions {
  readonly access: Access;
  readonly info: Pick<LocalBrokerInfo, "settings">;
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly random: Random;
  readonly timers: Timers;
}

/** The types of groups that have a session timeout and an interval of heartbeats. */
const POLLING_TYPES = ["consumer", "share"];

/**
 * Describes and changes the settings of groups, and those of brokers that change while they run. A
 * group need not exist to have settings. Rejects with CodedErrors.
 */
export class SettingsService {
  readonly #options: SettingsServiceOptions;

  constructor(options: SettingsServiceOptions) {
    this.#options = options;
  }

  /** All settings of a group, defaults included; of a broker those that are set. */
  describe(whose: SettingsOwner, call: Pick<Call, "principal">): readonly StoredSettingDetails[] {
    this.#admit(whose, "describe", call);
    return Object.entries(STORED_SETTING_RULES[whose.owner]).flatMap(([name, rule]) => {
      const [first, ...rest] = this.#valuesOf(whose, name);
      if (first === undefined) return [];
      return [{ name, type: rule.type, meaning: rule.meaning, values: [first, ...rest] }];
    });
  }

  /** Makes all edits or none. To reset what is not set succeeds, whatever its name. */
  async change(change: SettingsChange, call: Call): Promise<void> {
    const { metadata, controller, random, timers } = this.#options;
    const { owner, name } = change;
    this.#admit(change, "change", call);
    const { set, reset } = differenceOf(change);
    const isSetting = Object.keys(set).length > 0;
    if (isSetting && owner === "broker") this.#checkBroker(name, set);
    const command = { type: "alter-settings", owner, name, set, reset } as const;
    const verdict = handleControllerCommand(metadata.image, command, { random });
    if (!verdict.ok) throw refusalError(verdict);
    if (owner === "group") {
      for (const type of POLLING_TYPES) this.#checkHeartbeats(name, type, { set, reset });
    }
    if (change.isDryRun) return;
    await controller.submit(command, { timeoutMs: call.timeoutMs });
    await followChange(metadata, { ...call, timers }, () => {
      return showsChange(metadata.image.settings[owner].get(name) ?? {}, command);
    });
  }

  #admit(
    { owner, name }: SettingsOwner,
    action: "describe" | "change",
    { principal }: Pick<Call, "principal">,
  ): void {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    const isReading = action === "describe";
    if (owner === "broker") {
      access.demand(principal, isReading ? "describeCluster" : "manageCluster", "throttle");
      if (name === ALL_BROKERS || /^(0|[1-9]\d{0,9})$/.test(name)) return;
      throw new CodedError("INVALID_REQUEST", "a broker is named by its id");
    }
    access.demand(principal, isReading ? "describeGroup" : "alterGroup", name);
    if (isGroupId(name)) return;
    const message = "a group's name has 1 to 249 characters and no control characters";
    throw new CodedError("INVALID_REQUEST", message);
  }

  #valuesOf({ owner, name }: SettingsOwner, setting: string): readonly SourcedValue[] {
    const stored = (under: string, source: SourcedValue["source"]): readonly SourcedValue[] => {
      const value = this.#options.metadata.image.settings[owner].get(under)?.[setting];
      return value === undefined ? [] : [{ value, source }];
    };
    if (owner === "group") {
      const values = [...stored(name, "group"), this.#groupDefault(setting)];
      // A queue can also be changed by itself, and then its value is in force.
      const value = queuesNamed(this.#options.metadata.image, name)
        .map(({ queue }) => queueValueOf(queue, setting))
        .find((own) => own !== values[0]?.value);
      return value === undefined ? values : [{ value, source: "group" }, ...values];
    }
    const own = name === ALL_BROKERS ? [] : stored(name, "broker");
    return [...own, ...stored(ALL_BROKERS, "all-brokers")];
  }

  /** As in Kafka, the broker's `group.NAME` is the default of a group's NAME. */
  #groupDefault(setting: string): SourcedValue {
    const own = this.#options.info.settings.find(({ name }) => name === `group.${setting}`);
    const value = own?.value ?? String(storedSettingRule("group", setting)?.default);
    return { value, source: own?.isChanged === true ? "configuration" : "default" };
  }

  #checkBroker(name: string, set: StoredSettings): void {
    const fixed = Object.keys(set).find((setting) => !storedSettingRule("broker", setting));
    if (fixed !== undefined) {
      const message =
        `${fixed} cannot be set: except for throttles, a broker takes its settings from its ` +
        "configuration file and environment, at its start";
      throw new CodedError("INVALID_REQUEST", message);
    }
    // The cast is safe: an invalid id finds no broker.
    const isKnown = this.#options.metadata.image.brokers.has(Number(name) as BrokerId);
    if (name === ALL_BROKERS || isKnown) return;
    throw new CodedError("INVALID_REQUEST", `there is no broker ${name}`);
  }

  #checkHeartbeats(group: string, type: string, { set, reset }: Difference): void {
    const [session, interval] = [`${type}.session.timeout.ms`, `${type}.heartbeat.interval.ms`];
    const before = this.#options.metadata.image.settings.group.get(group) ?? {};
    const own = (setting: string): string | undefined =>
      set[setting] ?? (reset.includes(setting) ? undefined : before[setting]);
    if (own(session) === undefined && own(interval) === undefined) return;
    const sessionMs = Number(own(session) ?? this.#groupDefault(session).value);
    const intervalMs = Number(own(interval) ?? this.#groupDefault(interval).value);
    if (sessionMs > intervalMs) return;
    const message = `${session} (${sessionMs}) must be larger than ${interval} (${intervalMs})`;
    throw new CodedError("INVALID_CONFIG", message);
  }
}

interface Difference {
  readonly set: StoredSettings;
  readonly reset: readonly string[];
}

function differenceOf({ owner, edits, replacesAll }: SettingsChange): Difference {
  const named = new Set<string>();
  const set = new Map<string, string>();
  for (const { name, kind, value } of edits) {
    if (named.has(name)) throw new CodedError("INVALID_REQUEST", `${name} is changed twice`);
    named.add(name);
    if (kind === "reset") continue;
    if (value === null) throw new CodedError("INVALID_REQUEST", `${name} has no value`);
    if (kind !== "set") {
      throw new CodedError(
        "INVALID_CONFIG",
        `${name} is not a list, so no value can be added to it`,
      );
    }
    set.set(name, value.trim());
  }
  const reset = Object.keys(STORED_SETTING_RULES[owner]).filter((name) => {
    return !set.has(name) && (replacesAll || named.has(name));
  });
  return { set: Object.fromEntries(set), reset };
}
