apiVersion: v2
name: lattice
description: A replicated, self-verifying key-value store
type: application
version: 0.7.0
appVersion: 0.7.0
