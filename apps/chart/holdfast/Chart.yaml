apiVersion: v2
name: holdfast
description: A distributed lock manager
type: application
version: &version 0.5.0
appVersion: *version
kubeVersion: '>=1.29.0-0'
keywords: [lock, dlm, leader-election]
