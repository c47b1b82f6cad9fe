/** The Worker's variables, secrets and bindings. */
export interface Env {
  /** The gateway's address. */
  readonly STRATALOG_URL: string;
  /**
   * It may read and write the topic `orders`, and write the topic `mail`. A cluster without access
   * control needs none.
   */
  readonly STRATALOG_TOKEN?: string;
  /** The shop sends it as a bearer token with each order. */
  readonly SHOP_SECRET: string;
  /** The secret with which `strata queue work` signs the jobs. */
  readonly JOB_SECRET: string;
  /** The address of your mail provider's API. */
  readonly MAIL_URL: string;
  /** A KV namespace, in which your login stores the customer of each session. */
  readonly SESSIONS: { get(session: string): Promise<string | null> };
}
