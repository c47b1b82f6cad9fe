apiVersion: v2
name: stratalog
description: A partitioned, replicated commit log.
type: application
version: 0.12.0
appVersion: 0.12.0
# The label with a pod's ordinal, which is the broker's id, is stable from this version on.
kubeVersion: ">=1.32.0-0"
