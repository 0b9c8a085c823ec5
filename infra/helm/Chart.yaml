apiVersion: v2
name: hypercache
description: A Redis-compatible cache that grows from a test fixture to a replicated cluster without changes to your program
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: '>=1.27.0-0'
keywords: [cache, redis, nats]
