import { may } from "../data/session.ts";

/** The top-level pages, in the order of the navigation. */
const SECTIONS = [
  { path: "", label: "Cluster", icon: "cluster", needs: "describeCluster" },
  { path: "topics", label: "Topics", icon: "topics" },
  { path: "queues", label: "Queues", icon: "queues" },
  { path: "groups", label: "Groups", icon: "groups" },
  { path: "transactions", label: "Transactions", icon: "transactions" },
  { path: "dead-letters", label: "Dead letters", icon: "letters" },
  { path: "settings", label: "Settings", icon: "settings", needs: "describeCluster" },
] as const;

export function allowedSections() {
  return SECTIONS.filter((section) => !("needs" in section) || may(section.needs));
}
