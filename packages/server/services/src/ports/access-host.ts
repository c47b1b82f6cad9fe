import type { Logger, Time } from "@stratalog/base";

/** Checks the tokens of the OAuth issuer that a broker's configuration names. */
export interface TokenIssuer {
  /**
   * The user that a token names; undefined for a token that is forged, expired or meant for another
   * audience. Rejects with a retriable CodedError while the issuer's keys are out of reach.
   */
  verify(token: string): Promise<{ readonly user: string; readonly expiresMs: number } | undefined>;
}

/** What access control needs from its broker. */
export interface AccessHost {
  /** Takes the audit lines. */
  readonly logger: Logger;
  /** The machine's time, which a test cannot move: clients wait and renew by their own clocks. */
  readonly time: Time;
  readonly issuer?: TokenIssuer | undefined;
  /** Why a client could pose as a broker on the peer port; undefined when it cannot. */
  peerPortWeakness(): string | undefined;
  /** Why this broker must not put the cluster into mode `open`; undefined when it may. */
  obstacleToOpen(): string | undefined;
  /** Resolves when the brokers in reach have stored this broker's access state, or after a second. */
  spreadMetadata(): Promise<void>;
}
