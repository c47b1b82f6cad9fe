/** A broker to ask for the cluster at start, with the address of its peer listener. */
export interface Seed {
  readonly brokerId: number;
  readonly host: string;
  readonly port: number;
}
