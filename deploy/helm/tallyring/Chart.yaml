apiVersion: v2
name: tallyring
description: Exactly-once counting and exact top-K over a sharded cluster.
type: application
# Both are the Tallyring version, which is also the image tag.
version: 0.11.0
appVersion: 0.11.0
# Kubernetes 1.28 adds the pod-index label, from which the servers get their ids.
kubeVersion: ">=1.28.0-0"
