/**
 * Values of an error's `details.subcode`. They tell apart causes that share a code, so that no
 * program has to read the message.
 */
export const SUBCODE = {
  /** A certificate has failed a check, or is missing. `details.certificateProblem` says which. */
  untrustedCertificate: "untrusted-certificate",
  /**
   * The address accepts connections and closes them: it wants TLS, is no port for clients, or
   * refuses the client's certificate. The last case has `details.certificateProblem`.
   */
  hungUp: "hung-up",
  /** A proxy has answered with an HTTP status, which is in `details.httpStatus`. */
  httpStatus: "http-status",
  /** The one broker that a call is about does not answer. */
  silentBroker: "silent-broker",
  /** A broker has refused a connection because of one of its limits on connections. */
  tooManyConnections: "too-many-connections",
  /** An address leads to another cluster than the one that the client first reached. */
  otherCluster: "other-cluster",
  /** A broker could not relay a call to the broker that it names, so the call had no effect. */
  notRelayed: "not-relayed",
  /** A client has as many streams of one kind to a broker as it may open. */
  tooManyStreams: "too-many-streams",
  /** The JavaScript runtime is too old, or lacks what the SDK needs for gRPC. */
  unsupportedRuntime: "unsupported-runtime",
  /** The client refuses to send its token without TLS. */
  unencryptedLogIn: "unencrypted-log-in",
  /** The cluster requires a login, and the client gave none. */
  noLogIn: "no-log-in",
  /** The name or the value of a broker's setting is wrong. */
  brokerSetting: "broker-setting",
  /** The system refused to create, read or write a data directory. */
  directoryRefused: "directory-refused",
  /** A data directory has no log of the topic. */
  topicNotStored: "topic-not-stored",
  /** A handler has not finished within the `timeoutMs` of its worker or run. */
  handlerTimedOut: "handler-timed-out",
  /** A cursor was changed or truncated, or never was one. */
  cursorMalformed: "cursor-malformed",
  /** A cursor belongs to another topic or cluster, such as the one before a restore. */
  cursorOfOtherTopic: "cursor-of-other-topic",
  /** Records that come after a cursor have been deleted. */
  cursorExpired: "cursor-expired",
  /** A cursor names an offset or a partition that its topic does not have yet. */
  cursorBeyondEnd: "cursor-beyond-end",
  /** A write or a job belongs to another topic or cluster, such as the one before a restore. */
  otherOrigin: "other-origin",
  /** Events of an entity may have been removed from the start of its partition. */
  eventsRemoved: "events-removed",
  /** An entity has been deleted or replaced since the page before. */
  entityDeleted: "entity-deleted",
  /** A snapshot may not fit its view, and the topic no longer has the records to rebuild it. */
  snapshotMismatch: "snapshot-mismatch",
  /** A topic cannot be read until `strata topic restore` has finished. */
  restoreUnfinished: "restore-unfinished",
  /** The HTTP API was asked for a job that its queue never had. */
  jobNotFound: "job-not-found",
  /** A running job was cancelled with `abort`. */
  jobCancelled: "job-cancelled",
  /** The topic's settings, as the leader knows them, do not allow this append. */
  settingMissing: "setting-missing",
  /** The call would lose records of a topic that has `deletion.protection`. */
  topicProtected: "topic-protected",
  /** An import has failed over its source, or over how the two clusters differ. */
  ofImport: "of-import",
} as const;
