import { CodedError } from "@stratalog/base";

/**
 * The promise that `enqueue` returns while a record has to wait. If the application never awaits
 * it, a failure goes to `onUnhandled` instead of ending the process as an unhandled rejection.
 */
export class Admission extends Promise<void> {
  #isAwaited = false;

  /** `then` returns a plain promise. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  constructor(admitted: Promise<void>, onUnhandled: (error: CodedError) => void) {
    super((resolve, reject) => void admitted.then(resolve, reject));
    super.then(undefined, (error: unknown) => {
      if (!this.#isAwaited) onUnhandled(CodedError.from(error));
    });
  }

  /** `await` calls this too, because this is no plain promise. */
  override then<Done = void, Failed = never>(
    onDone?: ((value: void) => Done | PromiseLike<Done>) | null,
    onFailed?: ((reason: unknown) => Failed | PromiseLike<Failed>) | null,
  ): Promise<Done | Failed> {
    this.#isAwaited = true;
    return super.then(onDone, onFailed);
  }
}
