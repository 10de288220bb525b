apiVersion: v2
name: grapevine
description: The Grapevine peers of one organisation of a Hyperledger Fabric network
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
annotations:
  # This is the default of image.repository. scripts/release.sh replaces it by that of the pushed image.
  repository: grapevine
