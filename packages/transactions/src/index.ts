export * from "./core/transaction-status.ts";
export {
  type AskCoordinator,
  outsideTransaction,
  Participant,
  type ParticipantHost,
} from "./io/participant.ts";
