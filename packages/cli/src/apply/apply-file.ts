import { resolve } from "node:path";
import { CodedError, type ErrorCode, machineClock, machineTimers, sleep } from "@stratalog/base";
import type { KeyIndexDescription, Stratalog } from "@stratalog/client";
import {
  type LoadedFile,
  performStep,
  planChanges,
  type PlanStep,
  type Problem,
  refusalOf,
  stepText,
  subjectOf,
} from "@stratalog/cluster-file";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { awaitKeyIndex } from "../stream/await-key-index.ts";
import { turnsIndexOn } from "../stream/key-index-text.ts";
import { inGroups } from "./in-groups.ts";
import { missingPermissions } from "./missing-permissions.ts";
import { comparePasswords, type PasswordLogIn, readPassword } from "./password-files.ts";
import { readState } from "./read-state.ts";

const PAUSE_MS = 500;

/** Another run has created the thing since the plan was made. */
const TAKEN: readonly ErrorCode[] = [
  "TOPIC_ALREADY_EXISTS",
  "QUEUE_ALREADY_EXISTS",
  "USER_ALREADY_EXISTS",
];
/** The cluster is still starting, or a broker has not heard of a change yet. */
const PASSING: readonly ErrorCode[] = [
  "CLUSTER_NOT_FORMED",
  "BROKER_NOT_AVAILABLE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "QUEUE_NOT_FOUND",
  "USER_NOT_FOUND",
];

export interface ApplyOptions {
  readonly dryRun: boolean;
  /** Whether changes that lose something are confirmed. */
  readonly yes: boolean;
  /** For how long a failure that may pass is tried again. */
  readonly patienceMs: number;
  readonly logIn: PasswordLogIn;
  /** Receives each step once, before any step of its plan is run. */
  readonly onPlanned: (step: PlanStep) => void;
}

/** "unconfirmed": the steps have losses, and were not run. */
export type ApplyOutcome = "applied" | "dry-run" | "unconfirmed";

/**
 * Brings a cluster to what a file says. It keeps no record of its progress: after a failure that
 * may pass, and after a race with another run, it reads the cluster and plans again.
 */
export function applyFile(
  client: Stratalog,
  file: LoadedFile,
  options: ApplyOptions,
  context: Pick<CliContext, "output" | "signal">,
): Promise<ApplyOutcome> {
  return new Application({ client, file, options, ...context }).run();
}

interface ApplicationDependencies extends Pick<CliContext, "output" | "signal"> {
  readonly client: Stratalog;
  readonly file: LoadedFile;
  readonly options: ApplyOptions;
}

class Application {
  readonly #deps: ApplicationDependencies;
  readonly #told = new Set<string>();
  /** The steps that this run or another has made. Repeating one is no progress. */
  readonly #done = new Set<string>();
  readonly #passwords = new Map<string, string>();
  #hasChanged = false;
  #progressMs = machineClock.monotonicMs();

  constructor(deps: ApplicationDependencies) {
    this.#deps = deps;
  }

  async run(): Promise<ApplyOutcome> {
    const { options, output, signal } = this.#deps;
    for (;;) {
      try {
        const outcome = await this.#round();
        if (outcome !== "overtaken") return outcome;
        if (this.#isOverdue(options.patienceMs)) {
          throw new CodedError("REQUEST_TIMED_OUT", "the brokers disagree about what exists");
        }
      } catch (error) {
        signal.throwIfAborted();
        if (!CodedError.is(error) || !mayPass(error) || this.#isOverdue(options.patienceMs))
          throw error;
        if (this.#isNews(error.message)) output.note(`strata: trying again: ${error.message}`);
      }
      await sleep(machineTimers, PAUSE_MS);
    }
  }

  #isOverdue(patienceMs: number): boolean {
    return machineClock.monotonicMs() - this.#progressMs >= patienceMs;
  }

  /** "overtaken": another run has made some of the steps, and its file may differ from this one. */
  async #round(): Promise<ApplyOutcome | "overtaken"> {
    const { client, file, options, output, signal } = this.#deps;
    const found = await readState(client, file.content, signal);
    const state = {
      ...found,
      passwords: await comparePasswords(file, found.access, options.logIn),
    };
    const { steps, notes, problems } = planChanges(file.content, state, machineClock.wallMs());
    const refusals = problems.length > 0 ? problems : await this.#checkAll(steps);
    if (refusals.length > 0) {
      const sorted = refusals.toSorted((a, b) => a.line - b.line);
      throw refusalOf(file.name, sorted, this.#hasChanged);
    }
    for (const step of steps) if (this.#isNews(stepText(step))) options.onPlanned(step);
    for (const { line, value } of notes) {
      if (this.#isNews(value)) output.note(`${file.name}:${line}: ${value}`);
    }
    if (options.dryRun) return "dry-run";
    if (!options.yes && steps.some(({ losses = [] }) => losses.length > 0)) return "unconfirmed";
    return await this.#execute(steps);
  }

  #isNews(text: string): boolean {
    if (this.#told.has(text)) return false;
    this.#told.add(text);
    return true;
  }

  async #checkAll(steps: readonly PlanStep[]): Promise<readonly Problem[]> {
    const { client, signal } = this.#deps;
    const refused = await inGroups(steps, (step) => this.#check(step));
    return [...refused.flat(), ...(await missingPermissions(client, steps, signal))];
  }

  /** Reads the step's password, and asks a broker whether it would accept the step. */
  async #check(step: PlanStep): Promise<Problem[]> {
    const { client, file, signal } = this.#deps;
    const passwordFile = "passwordFile" in step.call ? step.call.passwordFile : undefined;
    if (passwordFile !== undefined && !this.#passwords.has(step.name)) {
      try {
        this.#passwords.set(step.name, await readPassword(file, passwordFile));
      } catch (error) {
        const { code, message } = CodedError.from(error);
        const base = `paths are relative to ${resolve(file.folder)}`;
        return [{ line: passwordFile.line, code, message: `${message} (${base})` }];
      }
    }
    if (step.isDependent === true) return [];
    try {
      await performStep(client, step, {
        signal,
        dryRun: true,
        password: this.#passwords.get(step.name),
      });
    } catch (thrown) {
      signal.throwIfAborted();
      const error = CodedError.from(thrown);
      if (await this.#isOvertaken(step, error)) return [];
      if (mayPass(error)) throw this.#failureOf(step, error);
      return [
        { line: step.line, code: error.code, message: `${subjectOf(step)}: ${error.message}` },
      ];
    }
    return [];
  }

  async #execute(steps: readonly PlanStep[]): Promise<"applied" | "overtaken"> {
    const { output, signal } = this.#deps;
    let outcome: "applied" | "overtaken" = "applied";
    for (const [index, step] of steps.entries()) {
      signal.throwIfAborted();
      output.progress(`${index + 1} of ${steps.length}: ${subjectOf(step)}`);
      try {
        await this.#perform(step);
        this.#hasChanged = true;
      } catch (thrown) {
        signal.throwIfAborted();
        const error = CodedError.from(thrown);
        if (!(await this.#isOvertaken(step, error))) throw this.#failureOf(step, error);
        outcome = "overtaken";
      }
      if (!this.#done.has(stepText(step))) this.#progressMs = machineClock.monotonicMs();
      this.#done.add(stepText(step));
    }
    return outcome;
  }

  async #perform(step: PlanStep): Promise<void> {
    const { client, signal } = this.#deps;
    const { name, call } = step;
    const describe = () => client.admin().describeKeyIndex(name, { signal });
    if (step.phase === "erasure") {
      // An earlier run may have begun the index, and been interrupted.
      const index = await describe();
      if (index.state !== "ready") await this.#awaitIndex(name, index);
    }
    const buildsIndex = call.type === "alterConfig" && turnsIndexOn(call.changes.set);
    const before = buildsIndex ? await describe() : undefined;
    await performStep(client, step, { signal, dryRun: false, password: this.#passwords.get(name) });
    if (before !== undefined) await this.#awaitIndex(name, before);
  }

  /** The brokers turn the index off again if they find a key in the wrong partition. */
  async #awaitIndex(name: string, before: KeyIndexDescription): Promise<void> {
    const { client, output, signal } = this.#deps;
    const describe = () => client.admin().describeKeyIndex(name, { signal });
    const wait = { describe, output, signal, clock: machineClock, timers: machineTimers };
    if ((await awaitKeyIndex(name, before, wait)) === EXIT.ok) return;
    throw new CodedError("INVALID_CONFIG", "the key index could not be built");
  }

  /** Whether a step was refused because another run has made it already. */
  async #isOvertaken({ name, call }: PlanStep, { code }: CodedError): Promise<boolean> {
    if (code !== "INVALID_PARTITIONS" || call.type !== "addPartitions") return TAKEN.includes(code);
    const { client, signal } = this.#deps;
    return (await client.admin().describeTopic(name, { signal })).partitions.length >= call.total;
  }

  #failureOf(step: PlanStep, cause: CodedError): CodedError {
    const where = `${this.#deps.file.name}:${step.line}: ${subjectOf(step)}`;
    const rest = this.#hasChanged ? "; the changes before it were made" : "";
    const { code, details, outcomeUnknown } = cause;
    const message = `${where}: ${cause.message}${rest}`;
    return new CodedError(code, message, { cause, details, outcomeUnknown });
  }
}

function mayPass({ code, retriable, outcomeUnknown }: CodedError): boolean {
  return retriable || outcomeUnknown || PASSING.includes(code);
}
