apiVersion: v2
name: integration-registry
description: Design records of integrations, their reviews, and the live settings that services use
type: application
version: 0.13.0
appVersion: "0.13.0"
kubeVersion: ">=1.27.0-0"
