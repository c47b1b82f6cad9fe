/** The top-level pages, in the order of the navigation. */
export const SECTIONS = [
  { path: "", label: "Cluster", icon: "cluster" },
  { path: "topics", label: "Topics", icon: "topics" },
  { path: "groups", label: "Groups", icon: "groups" },
  { path: "dead-letters", label: "Dead letters", icon: "letters" },
  { path: "settings", label: "Settings", icon: "settings" },
] as const;
