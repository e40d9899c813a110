apiVersion: v2
name: drumlin
description: An S3-compatible object store
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.27.0-0"
