import { ChangeGuard } from "../states/change-guard.ts";

/** An entity's state at one step of a command, which `decide` and the caller may change freely. */
export class CommandState<State> {
  readonly #remake: () => State | Promise<State>;
  readonly #guard: ChangeGuard | undefined;
  #ready: { readonly state: State } | undefined;

  /** `isCostly`: `remake` folds the whole history, so plain data is reused while it is unchanged. */
  constructor(remake: () => State | Promise<State>, ready?: { state: State; isCostly: boolean }) {
    const guard = ready?.isCostly === true ? new ChangeGuard(ready.state) : undefined;
    if (guard?.isPlain === true && !guard.hasHiddenFields) this.#guard = guard;
    this.#remake = remake;
    this.#ready = ready;
  }

  take(): State | Promise<State> {
    const ready = this.#guard?.isChanged === true ? undefined : this.#ready;
    this.#ready = this.#guard && ready;
    return ready ? ready.state : this.#remake();
  }

  /** Returns what `fold` makes of the state. The states that were taken before stay as they are. */
  async after(fold: (state: State) => Promise<State>): Promise<State> {
    const state = await fold(await this.take());
    return this.#guard && this.#ready ? this.#guard.moveChanges(state).result : state;
  }
}
