import { type Clock, CodedError, type Logger, messageOf } from "@stratalog/base";
import { dateProblem, type TlsContents, type TlsContext, tlsContext } from "./tls-context.ts";

/** The contents of a PEM file, or a function that returns the current ones. */
export type PemSource =
  string | Uint8Array | (() => string | Uint8Array | Promise<string | Uint8Array>);

type Sources = Readonly<Record<keyof TlsContents, PemSource | undefined>>;

const NAMES = ["ca", "cert", "key"] as const;
/** A client opens several connections at once, and they share one result. */
const REUSE_MS = 1_000;
/** After this time, a function that has not returned is called again. */
const ABANDON_MS = 30_000;

/**
 * The TLS context of a client whose options are functions. New connections renew it, so an idle
 * client has no timer. A result that is not usable never replaces one that is.
 */
export class RenewedTls {
  readonly #sources: Sources;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #loaded: { readonly contents: readonly unknown[]; readonly context: TlsContext } | undefined;
  /** The latest call of the functions. `running` never rejects. */
  #attempt: { readonly atMs: number; running?: Promise<void> | undefined } = { atMs: -Infinity };
  #failure: CodedError | undefined;

  constructor(sources: Sources, clock: Clock, logger: Logger) {
    this.#sources = sources;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The latest usable result, without a call of the functions. */
  get latest(): TlsContext | undefined {
    return this.#loaded?.context;
  }

  /** For a connection that cannot wait for a promise. Throws if there has been no usable result. */
  renewed(): TlsContext {
    this.#renew();
    return this.#usable();
  }

  /** Waits for the functions only if there is no valid certificate, so a slow one delays nothing. */
  async awaited(): Promise<TlsContext> {
    this.#renew();
    if (!this.#isValid(this.latest)) await this.#attempt.running;
    return this.#usable();
  }

  #usable(): TlsContext {
    if (this.latest !== undefined) return this.latest;
    throw this.#failure ?? lateTlsError();
  }

  #isValid(context: TlsContext | undefined): boolean {
    return context !== undefined && dateProblem(context, this.#clock.wallMs()) === undefined;
  }

  #renew(): void {
    const atMs = this.#clock.monotonicMs();
    // A client that has nothing to connect with asks again at each call.
    const pauseMs = this.#attempt.running ? ABANDON_MS : this.latest ? REUSE_MS : 0;
    if (atMs - this.#attempt.atMs < pauseMs) return;
    const attempt: { atMs: number; running?: Promise<void> | undefined } = { atMs };
    this.#attempt = attempt;
    const results = NAMES.map((name) => resultOf(name, this.#sources[name]));
    if (!results.some(isThenable)) return this.#take(results);
    attempt.running = Promise.all(results).then((settled) => {
      attempt.running = undefined;
      if (attempt === this.#attempt) this.#take(settled);
    });
  }

  #take(results: readonly unknown[]): void {
    try {
      const [ca, cert, key] = NAMES.map((name, index) => {
        const source = this.#sources[name];
        return typeof source === "function" ? pemOf(name, results[index]) : source;
      });
      const contents = [ca, cert, key];
      if (this.#loaded?.contents.every((each, index) => each === contents[index]) !== true) {
        this.#loaded = { contents, context: this.#checked(tlsContext({ ca, cert, key })) };
      }
      this.#failure = undefined;
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (this.latest !== undefined && error.message !== this.#failure?.message) {
        this.#logger.warn({}, `${error.message}; the previous TLS certificates stay in use`);
      }
      this.#failure = error;
    }
  }

  #checked(context: TlsContext): TlsContext {
    const problem = dateProblem(context, this.#clock.wallMs());
    if (problem === undefined || !this.#isValid(this.latest)) return context;
    throw new CodedError("INVALID_CONFIG", `the new tls.cert ${problem}`);
  }
}

/** The error of a call that has waited in vain for the first results. */
export function lateTlsError(): CodedError {
  const message = "a function in the option tls has not returned in time";
  return new CodedError("BROKER_NOT_AVAILABLE", message);
}

/** A failure becomes a result too, so that no promise is left with an unhandled rejection. */
function resultOf(name: string, source: PemSource | undefined): unknown {
  if (typeof source !== "function") return source;
  const failure = (cause: unknown): CodedError =>
    new CodedError("INVALID_CONFIG", `the function tls.${name} failed: ${messageOf(cause)}`, {
      cause,
    });
  try {
    const result = source();
    return isThenable(result) ? Promise.resolve(result).catch(failure) : result;
  } catch (error) {
    return failure(error);
  }
}

function isThenable(value: unknown): boolean {
  return typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === "function";
}

/** Node accepts an empty certificate or key, which a file has while it is being rewritten. */
function pemOf(name: string, result: unknown): string {
  if (CodedError.is(result)) throw result;
  const isPem = typeof result === "string" || ArrayBuffer.isView(result);
  const text = isPem ? Buffer.from(result as string | Uint8Array).toString() : "";
  if (text.includes("-----END ")) return text;
  const message = `tls.${name} is not usable: it must give the whole contents of a PEM file`;
  throw new CodedError("INVALID_CONFIG", message);
}
